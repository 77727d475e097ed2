/**
 * Parses `import_tasks` and `include_tasks`. If the file name is a template, every file that could match is parsed and
 * validated before the playbook runs.
 */
import { dirname, join, resolve } from 'node:path';
import type { Raw } from '../../../model/config/parser/yaml-node-tree.ts';
import type { Loop, PlayItem, Task, TaskSettings } from '../definition/playbook.ts';
import { isTemplated, type KeywordReader } from './keyword-reader.ts';
import { openSource, reportError, type SourceFile } from './source-file.ts';

export interface IncludeContext {
  readonly fields: KeywordReader;
  readonly base: Pick<Task, 'place' | 'name' | 'settings'>;
  readonly parentSettings: TaskSettings;
  readonly loop: Loop | null;
  readonly depth: number;
  /** Parses a task list. This function is passed in instead of imported, to avoid a circular import. */
  readonly parseItems: (source: SourceFile, raw: Raw, parentSettings: TaskSettings, depth: number) => PlayItem[];
}

export function parseInclude(kind: 'include_tasks' | 'import_tasks', raw: Raw, context: IncludeContext): PlayItem[] {
  const { source } = context.fields;
  const fileName = raw.kind === 'map' ? raw.entries.get('file') : raw;
  if (fileName?.kind !== 'scalar' || typeof fileName.value !== 'string') {
    reportError(source, fileName ?? raw, `${kind} requires a file name`);
    return [];
  }
  if (kind === 'import_tasks') {
    if (context.loop !== null) reportError(source, raw, 'import_tasks cannot be used with a loop', 'include_tasks');
    if (isTemplated(fileName.value))
      reportError(source, fileName, 'the file name of import_tasks cannot be a template', 'include_tasks');
    else return parseTaskFile(context, fileName, fileName.value, context.base.settings);
    return [];
  }
  // Do not copy `when`, `vars` and `tags` from the `include_tasks` entry to the included tasks. `when` and `tags` apply
  // only to the entry itself. Its `vars` are passed to the included tasks at run time.
  const { when: _when, vars: _vars, tags: _tags, ...inherited } = context.base.settings;
  const includedSettings = {
    ...inherited,
    when: context.parentSettings.when,
    vars: context.parentSettings.vars,
    tags: context.parentSettings.tags,
  };
  const { value } = fileName;
  const names = isTemplated(value)
    ? findMatchingFiles(source, value).filter((name) => isTaskFile(source, name))
    : [value];
  if (names.length === 0) reportError(source, fileName, `no file matches '${fileName.value}'`);
  const files = new Map(
    names.map(
      (name) => [join(dirname(source.path), name), parseTaskFile(context, fileName, name, includedSettings)] as const,
    ),
  );
  return [{ kind: 'include', ...context.base, file: fileName.value, files, loop: context.loop }];
}

function parseTaskFile(
  { fields: { source }, depth, parseItems }: IncludeContext,
  raw: Raw,
  name: string,
  settings: TaskSettings,
): PlayItem[] {
  const path = resolve(dirname(source.path), name);
  const opened = openSource(source.context, path, join(dirname(source.file), name), source.includeChain);
  if ('problem' in opened) {
    reportError(source, raw, opened.problem);
    return [];
  }
  return opened.root === null ? [] : parseItems(opened.source, opened.root, settings, depth + 1);
}

/** Lists the files that a templated name could expand to: `tasks/{{ os }}.yml` matches `tasks/*.yml`. */
export function findMatchingFiles(source: SourceFile, name: string): string[] {
  const folder = dirname(name);
  if (isTemplated(folder)) return [];
  const form = name.slice(name.lastIndexOf('/') + 1).split(/\{\{[\s\S]*?\}\}/);
  const pattern = new RegExp(`^${form.map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('.*')}$`);
  const names = source.context.files.list(resolve(dirname(source.path), folder));
  return names.filter((candidate) => pattern.test(candidate)).map((match) => join(folder, match));
}

/**
 * Returns true if the file contains a task list. This check excludes playbooks and variable files that happen to match
 * the templated file name of an include.
 */
function isTaskFile(source: SourceFile, name: string): boolean {
  const text = source.context.files.read(resolve(dirname(source.path), name)) ?? '';
  return /^-/m.test(text) && !/^(?:- | {2})(?:hosts|import_playbook)\s*:/m.test(text);
}
