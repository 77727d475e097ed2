/** Parses and validates a playbook and its plays. */

import { dirname, join, resolve } from 'node:path';
import { describeNode, type Raw, type RawMap } from '../../../model/config/parser/yaml-node-tree.ts';
import type { Problem } from '../../../model/config/validation-problem.ts';
import { hasTooManyErrors } from '../../../model/config/validation-problem.ts';
import { isEmptyPattern } from '../../inventory/host-pattern.ts';
import { parseBatchSize } from '../../steps/run/batch-size.ts';
import type { Play, Playbook, Prompt, Variables, VarsFile } from '../definition/playbook.ts';
import { BATCH_SIZE_SYNTAX } from '../run/serial-host-batches.ts';
import { checkTemplates } from './check-templates.ts';
import { findMatchingFiles } from './includes.ts';
import { isTemplated, KeywordReader, parseVariables } from './keyword-reader.ts';
import { PLAY_KEYWORDS } from './keywords.ts';
import { checkKeys, DEFAULT_SETTINGS, parseItems, parseSettings } from './parse-tasks.ts';
import {
  collectProblems,
  type FileReader,
  getPosition,
  openSource,
  type ParseContext,
  reportError,
  reportErrorAtKey,
  type SourceFile,
} from './source-file.ts';

/**
 * Parses and validates a playbook and the files that it includes.
 * @param file the playbook's path as the user gave it. All other files are resolved relative to this path.
 */
export function parsePlaybook(
  file: string,
  files: FileReader,
): { readonly playbook: Playbook } | { readonly problems: readonly Problem[] } {
  const context: ParseContext = {
    files,
    sources: [],
    texts: [],
    documents: new Map(),
    playFile: file,
    characters: 0,
    tasks: 0,
  };
  const opened = openSource(context, resolve(file), file, []);
  if ('problem' in opened) {
    const fileStart = { line: 1, column: 1, path: '', expected: null, suggestion: null, severity: 'error' as const };
    return { problems: [{ file, message: opened.problem, ...fileStart }] };
  }
  const plays = opened.root === null ? [] : parsePlays(opened.source, opened.root, []);
  const problems = collectProblems(context);
  if (problems.some(({ severity }) => severity === 'error')) return { problems };
  return { playbook: { file, plays, texts: context.texts } };
}

/** @param tags the tags of the enclosing `import_playbook` entries */
function parsePlays(source: SourceFile, raw: Raw, tags: readonly string[]): Play[] {
  if (raw.kind !== 'list') {
    reportError(source, raw, `${describeNode(raw)} is not a valid playbook`, 'a list of plays');
    return [];
  }
  return raw.items.flatMap((item): Play[] => {
    if (hasTooManyErrors(source.findings)) return [];
    if (item.kind !== 'map') {
      reportError(source, item, `${describeNode(item)} is not a valid play`, 'a mapping with hosts and tasks');
      return [];
    }
    const imported = item.entries.get('import_playbook') ?? item.entries.get('ansible.builtin.import_playbook');
    return imported === undefined ? [parsePlay(source, item, tags)] : parseImportedPlays(source, item, imported, tags);
  });
}

function parseImportedPlays(source: SourceFile, raw: RawMap, fileName: Raw, tags: readonly string[]): Play[] {
  checkKeys(source, raw, ['import_playbook', 'ansible.builtin.import_playbook', 'name', 'tags', 'vars']);
  if (fileName.kind !== 'scalar' || typeof fileName.value !== 'string' || isTemplated(fileName.value)) {
    reportError(
      source,
      fileName,
      `${describeNode(fileName)} is not valid here`,
      'the file name of a playbook, without {{ }}',
    );
    return [];
  }
  const opened = openSource(
    source.context,
    resolve(dirname(source.path), fileName.value),
    join(dirname(source.file), fileName.value),
    source.includeChain,
  );
  if ('problem' in opened) reportError(source, fileName, opened.problem);
  if ('problem' in opened || opened.root === null) return [];
  const fields = new KeywordReader(source, raw);
  const vars = fields.variables('vars');
  const plays = parsePlays(opened.source, opened.root, [...tags, ...fields.texts('tags')]);
  return plays.map((play) => ({ ...play, vars: { ...play.vars, ...vars } }));
}

function parsePlay(source: SourceFile, raw: RawMap, tags: readonly string[]): Play {
  source.context.playFile = source.path;
  checkKeys(source, raw, PLAY_KEYWORDS);
  const fields = new KeywordReader(source, raw);
  const vars = fields.variables('vars');
  // Tasks inherit the play's settings, but not its `vars`. Play variables have lower precedence than task variables, so
  // they are stored on the play.
  const settings = { ...parseSettings(fields, { ...DEFAULT_SETTINGS, tags }), vars: [] };
  const hosts = raw.entries.get('hosts');
  const sections = ['pre_tasks', 'tasks', 'post_tasks'].map((key) => parseItems(source, fields.raw(key), settings));
  const strategy = fields.choice('strategy', /^(?:ansible\.builtin\.)?linear$/, 'linear');
  if (isTemplated(strategy))
    reportError(source, fields.raw('strategy') as Raw, 'strategy cannot be a template', 'linear');
  return {
    place: getPosition(source, raw),
    name: fields.text('name'),
    hosts: parseHosts(fields, raw),
    hostsPlace: getPosition(source, hosts ?? raw),
    gatherFacts: fields.flag('gather_facts') ?? true,
    vars,
    varsFiles: parseVarsFiles(source, fields),
    prompts: parsePrompts(source, fields),
    serial: parseSerial(source, fields),
    maxFailPercentage: parseMaxFailPercentage(source, fields),
    forceHandlers: fields.flag('force_handlers') ?? false,
    sections,
    handlers: parseItems(source, fields.raw('handlers'), settings),
    settings,
  };
}

function parseHosts(fields: KeywordReader, play: RawMap): string {
  const { source } = fields;
  const [raw, known] = [fields.raw('hosts'), source.findings.length];
  const pattern = fields.texts('hosts').join(',');
  const expected = 'a group, a host or a host pattern';
  if (raw === undefined) reportError(source, play, "'hosts' is missing", expected);
  else if (isEmptyPattern(pattern) && source.findings.length === known)
    reportErrorAtKey(source, raw, 'the host pattern is empty', expected);
  return pattern;
}

function parseMaxFailPercentage(source: SourceFile, fields: KeywordReader): number | null {
  const value = fields.number('max_fail_percentage');
  if (value === undefined) return null;
  if (typeof value === 'number' && value <= 100) return value;
  reportError(source, fields.raw('max_fail_percentage') as Raw, `${value} is not valid here`, 'a number from 0 to 100');
  return null;
}

/**
 * Parses a play's `serial` keyword. Accepted forms are `2`, `25%`, `[1, 5, 50%]` and a template such as `{{ batch }}`.
 */
function parseSerial(source: SourceFile, fields: KeywordReader): Play['serial'] {
  const raw = fields.raw('serial');
  if (raw === undefined) return [];
  checkTemplates(source, raw);
  return (raw.kind === 'list' ? raw.items : [raw]).flatMap((item): Play['serial'] => {
    const text = item.kind === 'scalar' ? item.source : '';
    if (isTemplated(text)) return [text];
    const batch = parseBatchSize(text);
    if (batch === null) reportError(source, item, `${describeNode(item)} is not valid here`, BATCH_SIZE_SYNTAX);
    return batch === null ? [] : [batch];
  });
}

function parseVarsFiles(source: SourceFile, fields: KeywordReader): VarsFile[] {
  const raw = fields.raw('vars_files');
  if (raw === undefined) return [];
  return (raw.kind === 'list' ? raw.items : [raw]).flatMap((item): VarsFile[] => {
    if (item.kind !== 'scalar' || typeof item.value !== 'string') {
      reportError(source, item, `${describeNode(item)} is not valid here`, 'a file name');
      return [];
    }
    const names = isTemplated(item.value) ? findMatchingFiles(source, item.value) : [item.value];
    if (names.length === 0) reportError(source, item, `no file matches '${item.value}'`);
    const files = new Map(
      names.map((name) => [join(dirname(source.path), name), parseVarsFile(source, item, name)] as const),
    );
    return [{ file: item.value, files, place: getPosition(source, item) }];
  });
}

function parseVarsFile(source: SourceFile, raw: Raw, name: string): Variables {
  const opened = openSource(
    source.context,
    resolve(dirname(source.path), name),
    join(dirname(source.file), name),
    source.includeChain,
  );
  if ('problem' in opened) reportError(source, raw, opened.problem);
  if ('problem' in opened || opened.root === null) return {};
  return opened.root.kind === 'scalar' && opened.root.value === null ? {} : parseVariables(opened.source, opened.root);
}

function parsePrompts(source: SourceFile, fields: KeywordReader): Prompt[] {
  const raw = fields.raw('vars_prompt');
  if (raw === undefined) return [];
  if (raw.kind !== 'list') reportError(source, raw, `${describeNode(raw)} is not valid here`, 'a list of prompts');
  return (raw.kind === 'list' ? raw.items : []).flatMap((item): Prompt[] => {
    if (item.kind !== 'map') {
      reportError(source, item, `${describeNode(item)} is not valid here`, 'a mapping with name and prompt');
      return [];
    }
    checkKeys(source, item, ['name', 'prompt', 'private', 'default']);
    const promptFields = new KeywordReader(source, item);
    const name = promptFields.variableName('name');
    if (name === null)
      reportErrorAtKey(source, item, "'name' is missing", 'the name of the variable that stores the answer');
    const question = promptFields.text('prompt') ?? name ?? '';
    return [
      {
        name: name ?? '',
        question,
        isPrivate: promptFields.flag('private') !== false,
        defaultAnswer: promptFields.text('default'),
      },
    ];
  });
}
