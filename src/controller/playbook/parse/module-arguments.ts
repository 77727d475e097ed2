/** A task's module and its arguments, against the module's table: all that can be known before it runs. */
import { type Raw, shown } from '../../../model/config/parser/raw-tree.ts';
import { closest } from '../../../model/config/suggest-name.ts';
import { coerce, isSuspiciousMode } from '../definition/coerce-argument.ts';
import type { Module } from '../definition/module.ts';
import type { Argument } from '../definition/module-argument.ts';
import type { WrittenArgument } from '../definition/playbook.ts';
import { splitWords } from '../definition/split-command-line.ts';
import { checkExpression, checkTemplateFile, checkTemplates } from './check-templates.ts';
import { isTemplated } from './keyword-reader.ts';
import { complain, complainOfKey, placeOf, plain, type Source } from './source-file.ts';

type Arguments = Map<string, WrittenArgument>;

/** @param more what the keyword `args` adds */
export function readArguments(source: Source, module: Module, raw: Raw, more: Raw | undefined): Arguments {
  const written = new Map<string, Raw>([...textArguments(source, module, raw), ...entriesOf(source, more)]);
  const args: Arguments = new Map();
  for (const [key, value] of written) {
    const name = nameOf(module, key);
    const argument = name === undefined ? undefined : module.arguments[name];
    if (argument !== undefined && name !== undefined) checkValue(source, key, argument, value);
    else if (module.open) checkVariable(source, key, value);
    else unknownArgument(source, module, key, value);
    args.set(name ?? key, { value: plain(value), place: placeOf(source, value) });
  }
  checkWhole(source, module, raw, args);
  const template = module.template === undefined ? undefined : args.get(module.template)?.value;
  if (typeof template === 'string' && !isTemplated(template)) checkTemplateFile(source, template);
  return args;
}

/** `copy: { src: a }`, `command: echo a`, `copy: src=a dest=b`. */
function textArguments(source: Source, module: Module, raw: Raw): readonly (readonly [string, Raw])[] {
  if (raw.kind === 'map') return [...raw.entries];
  if (raw.kind === 'list') {
    complain(source, raw, `a list does not fit behind ${module.name}`, 'a mapping of its arguments');
    return [];
  }
  if (raw.value === null) return [];
  const part = (text: string): Raw => ({ ...raw, value: text, source: text });
  if (module.freeForm !== undefined) {
    const { text, options } = freeForm(raw.source, Object.keys(module.arguments));
    return [[module.freeForm, part(text)], ...options.map(([key, value]) => [key, part(value)] as const)];
  }
  const words = splitWords(raw.source) ?? [];
  const pairs = words.map((word) => /^(\w+)=([\s\S]*)$/.exec(word));
  if (pairs.length > 0 && pairs.every((pair) => pair !== null))
    return pairs.map((pair) => [pair?.[1] ?? '', part(pair?.[2] ?? '')] as const);
  complain(source, raw, `${shown(raw)} does not fit behind ${module.name}`, 'a mapping of its arguments');
  return [];
}

const OPTIONS = ['chdir', 'creates', 'removes', 'executable', 'stdin'];

/** `command: make install chdir=/src creates=/usr/bin/x`: the options among the words are none of the command's. */
function freeForm(text: string, known: readonly string[]): { text: string; options: [string, string][] } {
  const options: [string, string][] = [];
  const rest = text.replace(/(^|\s)(\w+)=("[^"]*"|'[^']*'|\S+)/g, (all, _blank, key: string, value: string) => {
    if (!OPTIONS.includes(key) || !known.includes(key)) return all;
    options.push([key, value.replace(/^(["'])([\s\S]*)\1$/, '$2')]);
    return '';
  });
  return { text: options.length === 0 ? text : rest.trim(), options };
}

function entriesOf(source: Source, raw: Raw | undefined): readonly (readonly [string, Raw])[] {
  if (raw === undefined) return [];
  if (raw.kind === 'map') return [...raw.entries];
  complain(source, raw, `${shown(raw)} does not fit here`, 'a mapping of arguments');
  return [];
}

function nameOf({ arguments: table }: Module, key: string): string | undefined {
  if (Object.hasOwn(table, key)) return key;
  return Object.keys(table).find((name) => table[name]?.aliases?.includes(key));
}

function unknownArgument(source: Source, module: Module, key: string, value: Raw): void {
  const names = Object.keys(module.arguments);
  const expected = names.length === 0 ? 'none' : `one of ${names.join(', ')}`;
  complainOfKey(source, value, `${module.name} has no argument '${key}' here`, expected, closest(key, names));
}

function checkVariable(source: Source, name: string, value: Raw): void {
  checkTemplates(source, value);
  if (!/^[A-Za-z_]\w*$/.test(name))
    complainOfKey(source, value, `'${name}' is no name for a variable`, 'letters, digits and _');
}

function checkValue(source: Source, key: string, argument: Argument, raw: Raw): void {
  if (argument.type === 'expressions') checkExpressions(source, raw);
  else {
    checkTemplates(source, raw);
    const value = plain(raw);
    if (!isTemplated(value) && value !== null) checkType(source, key, argument, raw, value);
  }
}

function checkExpressions(source: Source, raw: Raw): void {
  for (const item of raw.kind === 'list' ? raw.items : [raw]) {
    if (item.kind === 'scalar') checkExpression(source, item, item.source);
    else complain(source, item, `${shown(item)} does not fit here`, 'an expression');
  }
}

function checkType(source: Source, key: string, argument: Argument, raw: Raw, value: unknown): void {
  if (
    /mode$/i.test(argument.type) &&
    typeof value === 'number' &&
    raw.kind === 'scalar' &&
    isSuspiciousMode(raw.source)
  ) {
    complain(source, raw, `${raw.source} without a zero in front is not octal`, `'0${raw.source}'`);
    return;
  }
  const coerced = coerce(argument, value);
  if (!('expected' in coerced)) return;
  const suggestion = typeof value === 'string' ? closest(value, argument.choices ?? []) : null;
  complain(source, raw, `${shown(raw)} does not fit behind ${key}`, coerced.expected, suggestion);
}

function checkWhole(source: Source, module: Module, raw: Raw, args: Arguments): void {
  for (const [name, { required }] of Object.entries(module.arguments)) {
    if (required && !args.has(name)) complainOfKey(source, raw, `${module.name} needs '${name}'`);
  }
  const conflict = module.conflict?.(new Set(args.keys())) ?? null;
  if (conflict !== null) complainOfKey(source, raw, `${module.name} ${conflict}`);
}
