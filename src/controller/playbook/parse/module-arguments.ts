/** Parses a task's module arguments and validates them against the module's argument table before the playbook runs. */

import { toAnsibleValue } from '../../../model/config/parser/ansible-values.ts';
import { describeNode, type Raw, type RawScalar } from '../../../model/config/parser/yaml-node-tree.ts';
import { suggestName } from '../../../model/config/suggest-name.ts';
import { hasTooManyErrors } from '../../../model/config/validation-problem.ts';
import { coerceArgument, isDecimalMode } from '../definition/coerce-argument.ts';
import type { Module } from '../definition/module.ts';
import type { ModuleArgument } from '../definition/module-argument.ts';
import type { WrittenArgument } from '../definition/playbook.ts';
import { checkCondition, checkTemplateFile, checkTemplates } from './check-templates.ts';
import { isTemplated } from './keyword-reader.ts';
import { isContinuation, parseAssignment, splitCommandOptions, splitWords, type Word } from './short-form.ts';
import { getPosition, reportError, reportErrorAtKey, type SourceFile } from './source-file.ts';

type Arguments = Map<string, WrittenArgument>;

/**
 * Parses and validates the module arguments of a task.
 * @param argsKeyword the value of the task's `args` keyword, which supplies defaults for the arguments
 */
export function parseModuleArguments(
  source: SourceFile,
  module: Module,
  raw: Raw,
  argsKeyword: Raw | undefined,
): Arguments {
  const written = new Map<string, Raw>([
    ...getMappingEntries(source, argsKeyword),
    ...parseInlineArguments(source, module, raw),
  ]);
  const args: Arguments = new Map();
  for (const [key, value] of written) {
    const name = resolveArgumentName(module, key);
    const argument = name === undefined ? undefined : module.arguments[name];
    if (argument !== undefined && name !== undefined) checkValue(source, key, argument, value);
    else if (module.acceptsAnyArgument) checkVariable(source, key, value);
    else reportUnknownArgument(source, module, key, value);
    if (args.has(name ?? key)) reportErrorAtKey(source, value, `'${key}' sets the argument '${name}' a second time`);
    args.set(name ?? key, { value: toAnsibleValue(value), place: getPosition(source, value) });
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
  const split =
    module.freeForm === undefined ? { command: '', options: splitWords(raw.source) } : splitCommandOptions(raw.source);
  if (split === null || split.options === null) {
    reportError(
      source,
      raw,
      `a quote or a template in the arguments of ${module.name} is not closed`,
      'a mapping of arguments',
    );
    return [];
  }
  const { command, options } = split;
  const pairs = options
    .filter((word) => !isContinuation(word))
    .flatMap((word) => parseOption(source, module, raw, word));
  return module.freeForm === undefined
    ? pairs
    : [[module.freeForm, { ...raw, value: command, source: command }], ...pairs];
}

function parseOption(source: SourceFile, module: Module, raw: RawScalar, word: Word): (readonly [string, Raw])[] {
  const { line, column } = raw.position;
  const position = raw.source.includes('\n') ? raw.position : { line, column: column + word.offset };
  const pair = parseAssignment(word);
  if (pair !== null) return [[pair[0], { ...raw, position, keyPosition: position, value: pair[1], source: pair[1] }]];
  const found = describeNode({ ...raw, source: word.text });
  reportError(
    source,
    { ...raw, position },
    `invalid arguments for ${module.name}: ${found}`,
    'key=value, with quotes around a value that has spaces',
  );
  return [];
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
  if (hasTooManyErrors(source.findings)) return;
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
    const value = toAnsibleValue(raw);
    if (!isTemplated(value) && value !== null) checkType(source, key, argument, raw, value);
  }
}

function checkExpressions(source: SourceFile, raw: Raw): void {
  for (const item of raw.kind === 'list' ? raw.items : [raw]) {
    if (item.kind === 'scalar') checkCondition(source, item, item.source);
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
