/** Reads typed keyword values from a YAML mapping and reports values of the wrong type. */
import { toAnsibleValue } from '../../../model/config/parser/ansible-values.ts';
import { describeNode, type Raw, type RawMap } from '../../../model/config/parser/yaml-node-tree.ts';
import type { Condition, Templated, Variables } from '../definition/playbook.ts';
import { isNumeric } from '../jinja/python-values.ts';
import { checkCondition, checkTemplates } from './check-templates.ts';
import { getPosition, reportError, type SourceFile } from './source-file.ts';

/** Returns true if the value is a string that contains template syntax. */
export function isTemplated(value: unknown): value is string {
  return typeof value === 'string' && /\{\{|\{%/.test(value);
}

export class KeywordReader {
  readonly source: SourceFile;
  readonly #entries: ReadonlyMap<string, Raw>;

  constructor(source: SourceFile, raw: RawMap) {
    this.source = source;
    this.#entries = raw.entries;
  }

  raw(key: string): Raw | undefined {
    return this.#entries.get(key);
  }

  /**
   * Returns the value of a keyword, which may have any type, or undefined if the keyword is absent. Templates in the
   * value are checked for errors.
   */
  value(key: string): Templated {
    const raw = this.raw(key);
    if (raw === undefined) return undefined;
    checkTemplates(this.source, raw);
    return toAnsibleValue(raw);
  }

  text(key: string): string | null {
    const raw = this.raw(key);
    if (raw === undefined || (raw.kind === 'scalar' && raw.value === null)) return null;
    checkTemplates(this.source, raw);
    if (raw.kind === 'scalar') return raw.source;
    reportError(this.source, raw, `${describeNode(raw)} is not valid here`, 'a string');
    return null;
  }

  /** Reads a boolean, or a template that is evaluated later. */
  flag(key: string): Templated {
    const raw = this.raw(key);
    const value = this.value(key);
    if (raw === undefined || typeof value === 'boolean' || isTemplated(value)) return value;
    if (typeof value === 'string' && /^(?:true|yes|on|false|no|off)$/i.test(value)) return /^(?:t|y|on)/i.test(value);
    reportError(this.source, raw, `${describeNode(raw)} is not valid here`, 'true or false');
    return undefined;
  }

  number(key: string): Templated {
    const raw = this.raw(key);
    const value = this.value(key);
    if (raw === undefined || isTemplated(value)) return value;
    const number = (typeof value === 'string' && value.trim() !== '') || isNumeric(value) ? Number(value) : value;
    if (typeof number === 'number' && number >= 0 && Number.isFinite(number)) return number;
    reportError(this.source, raw, `${describeNode(raw)} is not valid here`, 'a number');
    return undefined;
  }

  variableName(key: string): string | null {
    const name = this.text(key);
    if (name !== null && !VARIABLE_NAME.test(name))
      reportError(this.source, this.raw(key) as Raw, `invalid variable name '${name}'`, 'letters, digits and _');
    return name;
  }

  /** Reads one of a few words, or a template that is evaluated later. */
  choice(key: string, supported: RegExp, expected: string): string | null {
    const text = this.text(key);
    if (text !== null && !isTemplated(text) && !supported.test(text))
      reportError(this.source, this.raw(key) as Raw, `the ${key} '${text}' is not supported`, expected);
    return text;
  }

  /** Reads a list of strings. A single string is split at commas, unless it is a template. */
  texts(key: string): string[] {
    const raw = this.raw(key);
    if (raw === undefined || (raw.kind === 'scalar' && raw.value === null)) return [];
    checkTemplates(this.source, raw);
    if (raw.kind === 'scalar')
      return isTemplated(raw.value) ? [raw.source] : raw.source.split(',').map((part) => part.trim());
    const invalid = raw.kind === 'list' ? raw.items.find((item) => getSourceText(item).trim() === '') : undefined;
    if (raw.kind === 'list' && invalid === undefined) return raw.items.map(getSourceText);
    reportError(
      this.source,
      invalid ?? raw,
      `${describeNode(invalid ?? raw)} is not valid here`,
      'a string or a list of strings',
    );
    return [];
  }

  /** Reads one expression, or a list of expressions that must all be true. */
  conditions(key: string): Condition[] | null {
    const raw = this.raw(key);
    if (raw === undefined || (raw.kind === 'scalar' && raw.value === null)) return null;
    const items = raw.kind === 'list' ? raw.items : [raw];
    if (items.length === 0) return null;
    return items.flatMap((item): Condition[] => {
      if (item.kind !== 'scalar') {
        reportError(
          this.source,
          item,
          `${describeNode(item)} is not valid here`,
          'an expression or a list of expressions',
        );
        return [];
      }
      const expression = typeof item.value === 'boolean' ? String(item.value) : item.source;
      checkCondition(this.source, item, expression);
      return [{ expression, place: getPosition(this.source, item) }];
    });
  }

  variables(key: string): Variables {
    const raw = this.raw(key);
    if (raw === undefined || (raw.kind === 'scalar' && raw.value === null)) return {};
    return parseVariables(this.source, raw);
  }
}

function getSourceText(raw: Raw): string {
  return raw.kind === 'scalar' && raw.value !== null ? raw.source : '';
}

const VARIABLE_NAME = /^[A-Za-z_]\w*$/;

export function parseVariables(source: SourceFile, raw: Raw): Variables {
  if (raw.kind !== 'map') {
    reportError(source, raw, `${describeNode(raw)} is not valid here`, 'a mapping of variable names to values');
    return {};
  }
  checkTemplates(source, raw);
  for (const [name, value] of raw.entries) {
    if (!VARIABLE_NAME.test(name))
      reportError(
        source,
        { ...value, position: value.keyPosition ?? value.position },
        `invalid variable name '${name}'`,
        'letters, digits and _',
      );
  }
  return toAnsibleValue(raw) as Variables;
}
