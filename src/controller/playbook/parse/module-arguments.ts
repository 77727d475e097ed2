/** Parses a task's module arguments and validates them against the module's argument table before the playbook runs. */
import { describeNode, type Raw } from '../../../model/config/parser/yaml-node-tree.ts';
import { suggestName } from '../../../model/config/suggest-name.ts';
import { coerceArgument, isDecimalMode } from '../definition/coerce-argument.ts';
import type { Module } from '../definition/module.ts';
import type { ModuleArgument } from '../definition/module-argument.ts';
import type { WrittenArgument } from '../definition/playbook.ts';
import { splitCommandLine } from '../definition/split-command-line.ts';
import { checkExpression, checkTemplateFile, checkTemplates } from './check-templates.ts';
import { isTemplated } from './keyword-reader.ts';
import { getPosition, reportError, reportErrorAtKey, type SourceFile, toPlainValue } from './source-file.ts';

type Arguments = Map<string, WrittenArgument>;

/**
 * Parses and validates the module arguments of a task.
 * @param argsKeyword the value of the task's `args` keyword, which supplies additional arguments
 */
export function parseModuleArguments(
  source: SourceFile,
  module: Module,
  raw: Raw,
  argsKeyword: Raw | undefined,
): Arguments {
  const written = new Map<string, Raw>([
    ...parseInlineArguments(source, module, raw),
    ...getMappingEntries(source, argsKeyword),
  ]);
  const args: Arguments = new Map();
  for (const [key, value] of written) {
    const name = resolveArgumentName(module, key);
    const argument = name === undefined ? undefined : module.arguments[name];
    if (argument !== undefined && name !== undefined) checkValue(source, key, argument, value);
    else if (module.acceptsAnyArgument) checkVariable(source, key, value);
    else reportUnknownArgument(source, module, key, value);
    args.set(name ?? key, { value: toPlainValue(value), place: getPosition(source, value) });
  }
  checkRequiredAndConflicts(source, module, raw, args);
  const template = module.template === undefined ? undefined : args.get(module.template)?.value;
  if (typeof template === 'string' && !isTemplated(template)) checkTemplateFile(source, template);
  return args;
}

/**
 * Parses the arguments that follow the module name. Three forms are accepted: `copy: { src: a }`, `command: echo a` and
 * `copy: src=a dest=b`.
 */
function parseInlineArguments(source: SourceFile, module: Module, raw: Raw): readonly (readonly [string, Raw])[] {
  if (raw.kind === 'map') return [...raw.entries];
  if (raw.kind === 'list') {
    reportError(source, raw, `the arguments of ${module.name} cannot be a list`, 'a mapping of arguments');
    return [];
  }
  if (raw.value === null) return [];
  const part = (text: string): Raw => ({ ...raw, value: text, source: text });
  if (module.freeForm !== undefined) {
    const { text, options } = splitFreeForm(raw.source, Object.keys(module.arguments));
    return [[module.freeForm, part(text)], ...options.map(([key, value]) => [key, part(value)] as const)];
  }
  const words = splitCommandLine(raw.source) ?? [];
  const pairs = words.map((word) => /^(\w+)=([\s\S]*)$/.exec(word));
  if (pairs.length > 0 && pairs.every((pair) => pair !== null))
    return pairs.map((pair) => [pair?.[1] ?? '', part(pair?.[2] ?? '')] as const);
  reportError(source, raw, `invalid arguments for ${module.name}: ${describeNode(raw)}`, 'a mapping of arguments');
  return [];
}

const FREE_FORM_OPTIONS = ['chdir', 'creates', 'removes', 'executable', 'stdin'];

/** Separates module options from the command, as in `command: make install chdir=/src creates=/usr/bin/x`. */
function splitFreeForm(text: string, known: readonly string[]): { text: string; options: [string, string][] } {
  const options: [string, string][] = [];
  const rest = text.replace(/(^|\s)(\w+)=("[^"]*"|'[^']*'|\S+)/g, (all, _blank, key: string, value: string) => {
    if (!FREE_FORM_OPTIONS.includes(key) || !known.includes(key)) return all;
    options.push([key, value.replace(/^(["'])([\s\S]*)\1$/, '$2')]);
    return '';
  });
  return { text: options.length === 0 ? text : rest.trim(), options };
}

function getMappingEntries(source: SourceFile, raw: Raw | undefined): readonly (readonly [string, Raw])[] {
  if (raw === undefined) return [];
  if (raw.kind === 'map') return [...raw.entries];
  reportError(source, raw, `${describeNode(raw)} is not valid here`, 'a mapping of arguments');
  return [];
}

function resolveArgumentName({ arguments: table }: Module, key: string): string | undefined {
  if (Object.hasOwn(table, key)) return key;
  return Object.keys(table).find((name) => table[name]?.aliases?.includes(key));
}

function reportUnknownArgument(source: SourceFile, module: Module, key: string, value: Raw): void {
  const names = Object.keys(module.arguments);
  const expected = names.length === 0 ? 'none' : `one of ${names.join(', ')}`;
  reportErrorAtKey(
    source,
    value,
    `${module.name} does not support the argument '${key}'`,
    expected,
    suggestName(key, names),
  );
}

function checkVariable(source: SourceFile, name: string, value: Raw): void {
  checkTemplates(source, value);
  if (!/^[A-Za-z_]\w*$/.test(name))
    reportErrorAtKey(source, value, `invalid variable name '${name}'`, 'letters, digits and _');
}

function checkValue(source: SourceFile, key: string, argument: ModuleArgument, raw: Raw): void {
  if (argument.type === 'expressions') checkExpressions(source, raw);
  else {
    checkTemplates(source, raw);
    const value = toPlainValue(raw);
    if (!isTemplated(value) && value !== null) checkType(source, key, argument, raw, value);
  }
}

function checkExpressions(source: SourceFile, raw: Raw): void {
  for (const item of raw.kind === 'list' ? raw.items : [raw]) {
    if (item.kind === 'scalar') checkExpression(source, item, item.source);
    else reportError(source, item, `${describeNode(item)} is not valid here`, 'an expression');
  }
}

function checkType(source: SourceFile, key: string, argument: ModuleArgument, raw: Raw, value: unknown): void {
  if (/mode$/i.test(argument.type) && typeof value === 'number' && raw.kind === 'scalar' && isDecimalMode(raw.source)) {
    reportError(
      source,
      raw,
      `mode ${raw.source} has no leading zero, so it is read as decimal instead of octal`,
      `'0${raw.source}'`,
    );
    return;
  }
  const coerced = coerceArgument(argument, value);
  if (!('expected' in coerced)) return;
  const suggestion = typeof value === 'string' ? suggestName(value, argument.choices ?? []) : null;
  reportError(source, raw, `${describeNode(raw)} is not a valid value for ${key}`, coerced.expected, suggestion);
}

function checkRequiredAndConflicts(source: SourceFile, module: Module, raw: Raw, args: Arguments): void {
  for (const [name, { required }] of Object.entries(module.arguments)) {
    if (required && !args.has(name)) reportErrorAtKey(source, raw, `${module.name} requires '${name}'`);
  }
  const conflict = module.conflict?.(new Set(args.keys())) ?? null;
  if (conflict !== null) reportErrorAtKey(source, raw, `${module.name} ${conflict}`);
}
