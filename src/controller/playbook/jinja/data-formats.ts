/** Reads and writes JSON and YAML like Python's `json` module and PyYAML. */

import { toAnsibleValue, toExactNumber } from '../../../model/config/parser/ansible-values.ts';
import { parseYamlDocument } from '../../../model/config/parser/yaml-document.ts';
import { parseYaml11Scalar } from '../../../model/config/parser/yaml11-scalars.ts';
import { describeLimit, INPUT_LIMITS } from '../../../model/input-limits.ts';
import { compare, getEntries, isDict, isNumeric, repr, requireDefined } from './python-values.ts';
import { TemplateError } from './template-error.ts';
import { joinText, replaceMatches, spendCharacters, spendSteps } from './work-limits.ts';

export interface Layout {
  /** The number of spaces for each level. With null, JSON is written on one line. */
  readonly indent: number | null;
  readonly sortKeys: boolean;
}

function listEntries(value: unknown, { sortKeys }: Layout): [unknown, unknown][] {
  const entries = isDict(value) ? getEntries(value) : [];
  return sortKeys ? entries.sort(([left], [right]) => compare(left, right)) : entries;
}

/** Formats JSON with Python's spacing: `{"a": [1, 2]}`. */
export function toPythonJson(value: unknown, layout: Layout = { indent: null, sortKeys: false }, margin = ''): string {
  if (!Array.isArray(value) && !isDict(value)) return formatJsonScalar(value);
  spendCharacters(margin.length + (layout.indent ?? 0) + 16);
  const inner = margin + ' '.repeat(layout.indent ?? 0);
  const parts = Array.isArray(value)
    ? value.map((item) => toPythonJson(item, layout, inner))
    : listEntries(value, layout).map(
        ([key, item]) => `${formatJsonScalar(String(key))}: ${toPythonJson(item, layout, inner)}`,
      );
  const [open, close] = Array.isArray(value) ? '[]' : '{}';
  if (layout.indent === null || parts.length === 0) return `${open}${joinText(parts, ', ')}${close}`;
  return `${open}\n${inner}${joinText(parts, `,\n${inner}`)}\n${margin}${close}`;
}

function formatJsonScalar(value: unknown): string {
  if (typeof requireDefined(value) !== 'string') return repr(value).toLowerCase().replace('none', 'null');
  spendCharacters(String(value).length + 16);
  return replaceMatches(JSON.stringify(value), /[\u007f-\uffff]/g, escapeAsUnicode);
}

export function escapeAsUnicode(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

export function parseJson(text: string): unknown {
  let values = 0;
  for (const _match of text.matchAll(/[,[{]/g)) {
    values += 1;
    if (values > INPUT_LIMITS.values)
      throw new TemplateError(`the JSON text has ${describeLimit(INPUT_LIMITS.values, 'values')}`);
  }
  spendSteps(values * 4);
  try {
    return JSON.parse(text, (_key, value, context?: { readonly source?: string }) =>
      typeof value === 'number' ? toExactNumber(value, context?.source ?? '') : value,
    );
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new TemplateError(`invalid JSON: ${error.message.split('\n')[0]}`);
  }
}

export function parseYaml(text: string): unknown {
  // The YAML library is much slower than the rest of the engine.
  spendSteps(text.length);
  for (const _separator of text.matchAll(/[\n,[{]/g)) spendSteps(100);
  const { root, findings, isEmpty } = parseYamlDocument(text, 'ansible');
  const [first] = findings;
  if (first !== undefined && !isEmpty) throw new TemplateError(`invalid YAML in line ${first.line}: ${first.message}`);
  return root === null ? null : toAnsibleValue(root);
}

export interface YamlLayout extends Layout {
  readonly indent: number;
  /** Whether a list or a mapping that has only scalars is written on one line. */
  readonly isCompact: boolean;
}

/** Formats YAML. Unlike PyYAML, this function never wraps a line. */
export function toYaml(value: unknown, layout: YamlLayout): string {
  return `${joinText(formatYamlLines(value, layout), '\n')}\n`;
}

function isCollection(value: unknown): boolean {
  return Array.isArray(value) || isDict(value);
}

/** Returns the value as one line, or null if it needs a block. */
function formatYamlInline(value: unknown, layout: YamlLayout): string | null {
  spendSteps(8);
  if (!isCollection(value)) return formatYamlScalar(value, false);
  const entries = listEntries(value, layout);
  const items = Array.isArray(value) ? value : entries.map(([, item]) => item);
  if (items.length > 0 && (!layout.isCompact || items.some(isCollection))) return null;
  const format = (item: unknown): string => formatYamlScalar(item, true);
  if (Array.isArray(value)) return `[${joinText(items.map(format), ', ')}]`;
  return `{${joinText(
    entries.map((entry) => entry.map(format).join(': ')),
    ', ',
  )}}`;
}

function formatYamlLines(value: unknown, layout: YamlLayout): string[] {
  const inline = formatYamlInline(value, layout);
  if (inline !== null) return [inline];
  const margin = ' '.repeat(layout.indent);
  const indent = (line: string): string => {
    spendSteps(4);
    return margin + line;
  };
  if (Array.isArray(value)) {
    return value.flatMap((item) => {
      const [first, ...rest] = formatYamlLines(item, layout);
      const dash = formatYamlInline(item, layout) === null ? `-${margin.slice(1)}` : '- ';
      return [dash + first, ...rest.map(indent)];
    });
  }
  return listEntries(value, layout).flatMap(([key, item]) => {
    const [name, line] = [formatYamlScalar(key, false), formatYamlInline(item, layout)];
    if (line !== null) return [`${name}: ${line}`];
    const lines = formatYamlLines(item, layout);
    return [`${name}:`, ...(Array.isArray(item) ? lines : lines.map(indent))];
  });
}

/** Text that YAML would read as syntax, as a date, or as a merge key. */
const NEEDS_QUOTES =
  /^[\s#,[\]{}&*!|>'"%@`]|^[-?:](?:\s|$)|^---|^\.\.\.|\s$|:(?:\s|$)|\s#|^\d{4}-\d\d?-\d\d?(?:$|[Tt ])|^(?:<<|=)$/;

function formatYamlScalar(value: unknown, isInFlow: boolean): string {
  if (isNumeric(value)) return formatJsonScalar(value).replace(/^(-?\d)e/, '$1.0e');
  if (typeof value !== 'string') return formatJsonScalar(value);
  spendCharacters(value.length + 16);
  if (/\p{Cc}/u.test(value)) return JSON.stringify(value);
  const isPlain =
    parseYaml11Scalar(value) === value && !NEEDS_QUOTES.test(value) && !(isInFlow && /[,?[\]{}:]/.test(value));
  return isPlain ? value : `'${replaceMatches(value, /'/g, () => "''")}'`;
}
