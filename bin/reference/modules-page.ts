/**
 * Renders docs/reference/playbook-modules.md from the module definitions. The descriptions come from the header comment
 * of each module's file and from the comments on its arguments.
 */
import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Module } from '../../src/controller/playbook/definition/module.ts';
import type { ModuleArgument } from '../../src/controller/playbook/definition/module-argument.ts';
import { MODULES_BY_NAME } from '../../src/controller/playbook/modules/module-registry.ts';
import { META_ACTIONS } from '../../src/controller/playbook/parse/parse-tasks.ts';
import {
  escapeText,
  formatCode,
  formatCodeList,
  formatHeadingLink,
  formatList,
  formatPage,
  formatTable,
  wrapText,
} from './markdown.ts';

const SOURCE_FOLDER = 'src/controller/playbook/modules';

const INTRODUCTION = `This page lists the modules of \`lvsctl play\` and all arguments that they accept. Any other argument is an error.
[Playbooks](../playbooks.md) explains how to write and run a playbook.`;

const TYPE_NAMES: Readonly<Record<ModuleArgument['type'], string>> = {
  str: 'string',
  bool: 'boolean',
  int: 'integer',
  float: 'number',
  list: 'list',
  dict: 'mapping',
  mode: 'file mode',
  copiedMode: 'file mode or `preserve`',
  regex: 'regular expression',
  raw: 'any value',
  expressions: 'expression or list of expressions',
};

export function renderModulesPage(): string {
  const modules = [...new Set(MODULES_BY_NAME.values())];
  const sources = globSync(resolve(import.meta.dirname, '../..', SOURCE_FOLDER, '*.ts')).map((path) =>
    readFileSync(path, 'utf8'),
  );
  const renderGroup = (group: readonly Module[]): string[] => [
    wrapText(group.map(({ name }) => formatHeadingLink(name)).join(', ')),
    ...group.flatMap((module) => renderModule(module, findSource(module, sources))),
  ];
  return formatPage('Playbook modules', SOURCE_FOLDER, [
    INTRODUCTION,
    '## Cluster modules',
    'These modules exist only in lvsctl. They need a topology and operate on the whole cluster.',
    ...renderGroup(modules.filter(({ kind }) => kind === 'cluster')),
    '## Ansible modules',
    'These modules follow the Ansible modules of the same name. You can also write a name as `ansible.builtin.NAME`.',
    ...renderGroup(modules.filter(({ kind }) => kind !== 'cluster')),
    '## Includes and meta',
    formatList([
      '`include_tasks` and `import_tasks` take the name of a file of tasks.',
      `\`meta\` takes one of ${formatCodeList(META_ACTIONS)}.`,
    ]),
  ]);
}

/** @throws if no header comment names the module */
function findSource({ name }: Module, sources: readonly string[]): string {
  const source = sources.find((text) => /^The (.*?) modules? /.exec(readHeader(text))?.[1]?.includes(formatCode(name)));
  if (source === undefined) throw new Error(`no file in ${SOURCE_FOLDER} starts with "The \`${name}\` module"`);
  return source;
}

function readHeader(source: string): string {
  return joinCommentLines(/^\/\*\*(.*?)\*\//s.exec(source)?.[1] ?? '');
}

function readArgumentComment(source: string, name: string): string {
  const comment = new RegExp(String.raw`/\*\*((?:(?!\*/).)*)\*/\s+${name}: \{\s+type:`, 's').exec(source)?.[1];
  return joinCommentLines(comment ?? '');
}

function joinCommentLines(comment: string): string {
  return comment.replaceAll(/\s*\n\s*\*?\s*/g, ' ').trim();
}

function renderModule(module: Module, source: string): string[] {
  const rows = Object.entries(module.arguments).map(([name, argument]) => [
    formatCode(name) + (argument.aliases ? ` (or ${formatCodeList(argument.aliases)})` : ''),
    argument.choices ? formatCodeList(argument.choices) : TYPE_NAMES[argument.type],
    formatDefault(argument),
    escapeText(readArgumentComment(source, name)),
  ]);
  const notes = [
    ...(module.aliases ? [`Other names: ${formatCodeList(module.aliases)}.`] : []),
    ...(module.freeForm ? [`The short form \`${module.name}: TEXT\` sets \`${module.freeForm}\`.`] : []),
    ...(module.acceptsAnyArgument ? ['Every other argument sets a variable of that name.'] : []),
    ...listConflicts(module).map((conflict) => `The module ${conflict}.`),
  ];
  return [
    `### ${module.name}`,
    wrapText(escapeText(readHeader(source))),
    formatTable(['Argument', 'Value', 'Default', 'Notes'], rows) || 'The module has no arguments.',
    formatList(notes),
  ];
}

function formatDefault({ required, default: value }: ModuleArgument): string {
  if (required) return 'required';
  if (value === undefined) return '';
  return formatCode(typeof value === 'string' ? value : JSON.stringify(value));
}

/** Finds the module's rules for combining arguments by trying it with none, one and two of them. */
function listConflicts({ arguments: table, conflict }: Module): string[] {
  const names = Object.keys(table);
  const combinations = [[], ...names.flatMap((first) => names.map((second) => [first, second]))];
  return [...new Set(combinations.flatMap((combination) => conflict?.(new Set(combination)) ?? []))];
}
