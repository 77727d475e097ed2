/** import_tasks and include_tasks: every file that may be meant is read and checked now, also where its name holds `{{ }}`. */
import { dirname, join, resolve } from 'node:path';
import type { Raw } from '../../../model/config/parser/raw-tree.ts';
import type { Item, Loop, Settings, Task } from '../definition/playbook.ts';
import { type Fields, isTemplated } from './keyword-reader.ts';
import { complain, openSource, type Source } from './source-file.ts';

export interface IncludePlace {
  readonly fields: Fields;
  readonly placed: Pick<Task, 'place' | 'name' | 'settings'>;
  readonly above: Settings;
  readonly loop: Loop | null;
  readonly depth: number;
  /** Reads the tasks of a file. */
  readonly readItems: (source: Source, raw: Raw, above: Settings, depth: number) => Item[];
}

export function readInclude(kind: 'include_tasks' | 'import_tasks', raw: Raw, place: IncludePlace): Item[] {
  const { source } = place.fields;
  const named = raw.kind === 'map' ? raw.entries.get('file') : raw;
  if (named?.kind !== 'scalar' || typeof named.value !== 'string') {
    complain(source, named ?? raw, `${kind} needs the name of a file`);
    return [];
  }
  if (kind === 'import_tasks') {
    if (place.loop !== null) complain(source, raw, 'import_tasks takes no loop', 'include_tasks');
    if (isTemplated(named.value)) complain(source, named, 'the file of import_tasks is fixed', 'include_tasks');
    else return tasksIn(place, named, named.value, place.placed.settings);
    return [];
  }
  // Conditions and variables of an include are its own: they are judged once, where it stands.
  const { when: _when, vars: _vars, tags: _tags, ...inherited } = place.placed.settings;
  const given = { ...inherited, when: place.above.when, vars: place.above.vars, tags: place.above.tags };
  const { value } = named;
  const names = isTemplated(value) ? candidates(source, value).filter((name) => isTaskFile(source, name)) : [value];
  if (names.length === 0) complain(source, named, `no file is called like '${named.value}'`);
  const files = new Map(
    names.map((name) => [join(dirname(source.path), name), tasksIn(place, named, name, given)] as const),
  );
  return [{ kind: 'include', ...place.placed, file: named.value, files, loop: place.loop }];
}

function tasksIn(
  { fields: { source }, depth, readItems }: IncludePlace,
  raw: Raw,
  name: string,
  settings: Settings,
): Item[] {
  const path = resolve(dirname(source.path), name);
  const opened = openSource(source.book, path, join(dirname(source.file), name), source.above);
  if ('problem' in opened) {
    complain(source, raw, opened.problem);
    return [];
  }
  return opened.root === null ? [] : readItems(opened.source, opened.root, settings, depth + 1);
}

/** `tasks/{{ os }}.yml` may be any file of that form. */
export function candidates(source: Source, name: string): string[] {
  const folder = dirname(name);
  if (isTemplated(folder)) return [];
  const form = name.slice(name.lastIndexOf('/') + 1).split(/\{\{[\s\S]*?\}\}/);
  const pattern = new RegExp(`^${form.map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('.*')}$`);
  const names = source.book.files.list(resolve(dirname(source.path), folder));
  return names.filter((one) => pattern.test(one)).map((one) => join(folder, one));
}

/** A playbook or a file of variables that happens to lie there is not what is meant. */
function isTaskFile(source: Source, name: string): boolean {
  const text = source.book.files.read(resolve(dirname(source.path), name)) ?? '';
  return /^-/m.test(text) && !/^(?:- | {2})(?:hosts|import_playbook)\s*:/m.test(text);
}
