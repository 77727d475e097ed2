/**
 * Parses `import_tasks` and `include_tasks`. If the file name is a template, every file that could match is parsed and
 * validated before the playbook runs.
 */
import { dirname, join, resolve } from 'node:path';
import type { Raw } from '../../../model/config/parser/yaml-node-tree.ts';
import type { Loop, PlayItem, Task, TaskSettings } from '../definition/playbook.ts';
import { isTemplated, type KeywordReader } from './keyword-reader.ts';
import { openSource, reportError, reportErrorAtKey, type SourceFile } from './source-file.ts';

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
  const fileName = findFileName(source, kind, raw);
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
  // These keywords apply only to the `include_tasks` entry itself. Its `vars` are passed to the tasks at run time.
  const { when, vars, tags, ignoreErrors, runOnce } = context.parentSettings;
  const includedSettings = { ...context.base.settings, when, vars, tags, ignoreErrors, runOnce };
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
  const [parameters = {}] = context.base.settings.vars.slice(vars.length);
  return [{ kind: 'include', ...context.base, file: fileName.value, files, parameters, loop: context.loop }];
}

function findFileName(source: SourceFile, kind: string, raw: Raw): Raw | undefined {
  if (raw.kind !== 'map') return raw;
  for (const [key, value] of raw.entries)
    if (key !== 'file') reportErrorAtKey(source, value, `${kind} does not support the argument '${key}'`, 'only file');
  return raw.entries.get('file');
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
  const pattern = new RegExp(`^${form.map(RegExp.escape).join('.*')}$`);
  const names = source.context.files.list(resolve(dirname(source.path), folder));
  return names.filter((candidate) => pattern.test(candidate)).map((match) => join(folder, match));
}

/**
 * Returns true if the file contains a task list. This check excludes playbooks and variable files that happen to match
 * the templated file name of an include.
 */
function isTaskFile(source: SourceFile, name: string): boolean {
  try {
    const text = source.context.files.read(resolve(dirname(source.path), name), 'yaml') ?? '';
    return /^-/m.test(text) && !/^(?:- | {2})(?:hosts|import_playbook)\s*:/m.test(text);
  } catch {
    // The parser reads the file again and reports why it is refused.
    return /\.ya?ml$/.test(name);
  }
}
