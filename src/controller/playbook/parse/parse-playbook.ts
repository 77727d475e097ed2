/** Plays, and the playbook as a whole. */
import { dirname, join, resolve } from 'node:path';
import { type Raw, type RawMap, shown } from '../../../model/config/parser/raw-tree.ts';
import type { Problem } from '../../../model/config/problem.ts';
import type { Play, Playbook, Prompt, Variables, VarsFile } from '../definition/playbook.ts';
import { BATCH, batchIn } from '../run/serial.ts';
import { checkTemplates } from './check-templates.ts';
import { candidates } from './includes.ts';
import { Fields, isTemplated, variablesOf } from './keyword-reader.ts';
import { PLAY } from './keywords.ts';
import { checkKeys, NO_SETTINGS, readItems, settingsOf } from './parse-tasks.ts';
import {
  type BookReading,
  complain,
  complainOfKey,
  type Files,
  openSource,
  placeOf,
  problemsIn,
  type Source,
} from './source-file.ts';

/** @param file as people named it; everything else is found beside it */
export function readPlaybook(
  file: string,
  files: Files,
): { readonly playbook: Playbook } | { readonly problems: readonly Problem[] } {
  const book: BookReading = { files, sources: [], texts: [] };
  const opened = openSource(book, resolve(file), file, []);
  if ('problem' in opened) {
    const nowhere = { line: 1, column: 1, path: '', expected: null, suggestion: null, severity: 'error' as const };
    return { problems: [{ file, message: opened.problem, ...nowhere }] };
  }
  const plays = opened.root === null ? [] : readPlays(opened.source, opened.root);
  const problems = problemsIn(book);
  if (problems.some(({ severity }) => severity === 'error')) return { problems };
  return { playbook: { file, plays, texts: book.texts } };
}

function readPlays(source: Source, raw: Raw): Play[] {
  if (raw.kind !== 'list') {
    complain(source, raw, `${shown(raw)} is no playbook`, 'a list of plays');
    return [];
  }
  return raw.items.flatMap((item): Play[] => {
    if (item.kind !== 'map') {
      complain(source, item, `${shown(item)} is no play`, 'a mapping with hosts and tasks');
      return [];
    }
    const imported = item.entries.get('import_playbook') ?? item.entries.get('ansible.builtin.import_playbook');
    return imported === undefined ? [readPlay(source, item)] : importedPlays(source, item, imported);
  });
}

function importedPlays(source: Source, raw: RawMap, named: Raw): Play[] {
  checkKeys(source, raw, ['import_playbook', 'ansible.builtin.import_playbook', 'name', 'tags', 'vars']);
  if (named.kind !== 'scalar' || typeof named.value !== 'string' || isTemplated(named.value)) {
    complain(source, named, `${shown(named)} does not fit here`, 'the name of a playbook, without {{ }}');
    return [];
  }
  const opened = openSource(
    source.book,
    resolve(dirname(source.path), named.value),
    join(dirname(source.file), named.value),
    source.above,
  );
  if ('problem' in opened) complain(source, named, opened.problem);
  if ('problem' in opened || opened.root === null) return [];
  const fields = new Fields(source, raw);
  const [tags, vars] = [fields.texts('tags'), fields.variables('vars')];
  return readPlays(opened.source, opened.root).map((play) => ({
    ...play,
    vars: { ...play.vars, ...vars },
    tags: [...new Set([...tags, ...play.tags])],
  }));
}

function readPlay(source: Source, raw: RawMap): Play {
  checkKeys(source, raw, PLAY);
  const fields = new Fields(source, raw);
  const vars = fields.variables('vars');
  // The play's own variables are below all others; what else it says is its tasks'.
  const settings = { ...settingsOf(fields, NO_SETTINGS), vars: [] };
  const hosts = raw.entries.get('hosts');
  if (hosts === undefined) complain(source, raw, "'hosts' is missing", 'a group, a host, or a pattern of them');
  const sections = ['pre_tasks', 'tasks', 'post_tasks'].map((key) => readItems(source, fields.raw(key), settings));
  const strategy = fields.text('strategy');
  if (strategy !== null && !/^(?:ansible\.builtin\.)?linear$/.test(strategy))
    complain(source, fields.raw('strategy') as Raw, `the strategy '${strategy}' is not supported`, 'linear');
  return {
    place: placeOf(source, raw),
    name: fields.text('name'),
    hosts: fields.texts('hosts').join(','),
    hostsPlace: placeOf(source, hosts ?? raw),
    gatherFacts: fields.flag('gather_facts') ?? true,
    vars,
    varsFiles: varsFilesOf(source, fields),
    prompts: promptsOf(source, fields),
    serial: serialOf(source, fields),
    maxFailPercentage: percentageOf(source, fields),
    forceHandlers: fields.flag('force_handlers') === true,
    sections,
    handlers: readItems(source, fields.raw('handlers'), settings),
    tags: settings.tags,
  };
}

function percentageOf(source: Source, fields: Fields): number | null {
  const value = fields.number('max_fail_percentage');
  if (value === undefined) return null;
  if (typeof value === 'number' && value <= 100) return value;
  complain(source, fields.raw('max_fail_percentage') as Raw, `${value} does not fit here`, 'a number from 0 to 100');
  return null;
}

/** `2`, `25%`, `[1, 5, 50%]`, `{{ batch }}`. */
function serialOf(source: Source, fields: Fields): Play['serial'] {
  const raw = fields.raw('serial');
  if (raw === undefined) return [];
  checkTemplates(source, raw);
  return (raw.kind === 'list' ? raw.items : [raw]).flatMap((item): Play['serial'] => {
    const text = item.kind === 'scalar' ? item.source : '';
    if (isTemplated(text)) return [text];
    const batch = batchIn(text);
    if (batch === null) complain(source, item, `${shown(item)} does not fit here`, BATCH);
    return batch === null ? [] : [batch];
  });
}

function varsFilesOf(source: Source, fields: Fields): VarsFile[] {
  const raw = fields.raw('vars_files');
  if (raw === undefined) return [];
  return (raw.kind === 'list' ? raw.items : [raw]).flatMap((item): VarsFile[] => {
    if (item.kind !== 'scalar' || typeof item.value !== 'string') {
      complain(source, item, `${shown(item)} does not fit here`, 'the name of a file');
      return [];
    }
    const names = isTemplated(item.value) ? candidates(source, item.value) : [item.value];
    if (names.length === 0) complain(source, item, `no file is called like '${item.value}'`);
    const files = new Map(
      names.map((name) => [join(dirname(source.path), name), variablesIn(source, item, name)] as const),
    );
    return [{ file: item.value, files, place: placeOf(source, item) }];
  });
}

function variablesIn(source: Source, raw: Raw, name: string): Variables {
  const opened = openSource(
    source.book,
    resolve(dirname(source.path), name),
    join(dirname(source.file), name),
    source.above,
  );
  if ('problem' in opened) complain(source, raw, opened.problem);
  if ('problem' in opened || opened.root === null) return {};
  return variablesOf(opened.source, opened.root);
}

function promptsOf(source: Source, fields: Fields): Prompt[] {
  const raw = fields.raw('vars_prompt');
  if (raw === undefined) return [];
  if (raw.kind !== 'list') complain(source, raw, `${shown(raw)} does not fit here`, 'a list of questions');
  return (raw.kind === 'list' ? raw.items : []).flatMap((item): Prompt[] => {
    if (item.kind !== 'map') {
      complain(source, item, `${shown(item)} does not fit here`, 'a mapping with name and prompt');
      return [];
    }
    checkKeys(source, item, ['name', 'prompt', 'private', 'default']);
    const own = new Fields(source, item);
    const name = own.text('name');
    if (name === null) complainOfKey(source, item, "'name' is missing", 'the variable that the answer is for');
    const question = own.text('prompt') ?? name ?? '';
    return [{ name: name ?? '', question, isPrivate: own.flag('private') !== false, otherwise: own.text('default') }];
  });
}
