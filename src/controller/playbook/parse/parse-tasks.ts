/** Parses tasks, blocks and includes. The parser copies the settings of a block or an import to each task inside it. */

import { describeNode, type Raw, type RawMap } from '../../../model/config/parser/yaml-node-tree.ts';
import { suggestName } from '../../../model/config/suggest-name.ts';
import { hasTooManyErrors } from '../../../model/config/validation-problem.ts';
import { describeLimit } from '../../../model/input-limits.ts';
import {
  CONNECTION_TYPES,
  LOOP_KEYWORDS,
  type Loop,
  type PlayItem,
  type Task,
  type TaskSettings,
} from '../definition/playbook.ts';
import { MODULES_BY_NAME } from '../modules/module-registry.ts';
import { PLAYBOOK_LIMITS } from '../playbook-limits.ts';
import { parseInclude } from './includes.ts';
import { KeywordReader } from './keyword-reader.ts';
import {
  BLOCK_KEYWORDS,
  LOOP_CONTROL_KEYWORDS,
  REAL_ANSIBLE_HINT,
  SHARED_KEYWORDS,
  TASK_KEYWORDS,
  UNSUPPORTED_HINTS,
} from './keywords.ts';
import { parseModuleArguments } from './module-arguments.ts';
import { getPosition, reportError, reportErrorAtKey, type SourceFile } from './source-file.ts';

export function parseItems(source: SourceFile, raw: Raw | undefined, inherited: TaskSettings, depth = 0): PlayItem[] {
  if (raw === undefined || (raw.kind === 'scalar' && raw.value === null)) return [];
  if (raw.kind !== 'list') {
    reportError(source, raw, `${describeNode(raw)} is not valid here`, 'a list of tasks');
    return [];
  }
  return raw.items.flatMap((item): PlayItem[] => {
    if (hasTooManyErrors(source.findings)) return [];
    const { tasks, taskNesting } = PLAYBOOK_LIMITS;
    source.context.tasks += 1;
    if (source.context.tasks === tasks + 1)
      reportError(source, item, `the playbook has ${describeLimit(tasks, 'tasks')}`);
    if (source.context.tasks > tasks) return [];
    if (depth > taskNesting)
      reportError(source, item, `blocks or includes are nested too deeply: ${describeLimit(taskNesting, 'levels')}`);
    else if (item.kind === 'map') return parseItem(source, item, inherited, depth);
    else reportError(source, item, `${describeNode(item)} is not a valid task`, 'a mapping');
    return [];
  });
}

function parseItem(source: SourceFile, raw: RawMap, inherited: TaskSettings, depth: number): PlayItem[] {
  const fields = new KeywordReader(source, raw);
  const settings = parseSettings(fields, inherited);
  const base = { place: getPosition(source, raw), name: fields.text('name'), settings };
  if (BLOCK_KEYWORDS.some((key) => raw.entries.has(key))) {
    checkKeys(source, raw, [...SHARED_KEYWORDS, ...BLOCK_KEYWORDS]);
    if (!raw.entries.has('block')) reportError(source, raw, "'block' is missing");
    const [block = [], rescue = [], always = []] = BLOCK_KEYWORDS.map((key) =>
      parseItems(source, fields.raw(key), settings, depth + 1),
    );
    return [{ kind: 'block', ...base, block, rescue, always }];
  }
  const key = findModuleKey(source, raw);
  if (key === null) return [];
  const value = raw.entries.get(key) as Raw;
  const short = key.replace(/^ansible\.(?:builtin|legacy)\./, '');
  if (!MODULES_BY_NAME.has(key)) refuseTaskKeywords(source, raw, short);
  if (short === 'include_tasks' || short === 'import_tasks') {
    return parseInclude(short, value, {
      fields,
      base,
      parentSettings: inherited,
      loop: parseLoop(fields),
      depth,
      parseItems,
    });
  }
  if (short === 'meta') return parseMeta(source, value, base);
  return parseTask(key, value, fields, base);
}

/** Reports the keywords that have no effect on an entry that is not a module. */
function refuseTaskKeywords(source: SourceFile, raw: RawMap, entry: string): void {
  const allowed = [...SHARED_KEYWORDS, ...(entry === 'meta' ? [] : [...LOOP_KEYWORDS, 'loop_control'])];
  for (const [key, value] of raw.entries) {
    if (TASK_KEYWORDS.includes(key) && !allowed.includes(key))
      reportErrorAtKey(source, value, `'${key}' is not supported on ${entry}; set it on each task that needs it`);
  }
}

function parseTask(
  key: string,
  value: Raw,
  fields: KeywordReader,
  base: Pick<Task, 'place' | 'name' | 'settings'>,
): PlayItem[] {
  const module = MODULES_BY_NAME.get(key);
  if (module === undefined) return [];
  const until = fields.conditions('until');
  return [
    {
      kind: 'task',
      ...base,
      moduleName: key,
      module,
      args: parseModuleArguments(fields.source, module, value, fields.raw('args')),
      loop: parseLoop(fields),
      register: fields.variableName('register'),
      changedWhen: fields.conditions('changed_when'),
      failedWhen: fields.conditions('failed_when'),
      until,
      retries: fields.number('retries') ?? 3,
      delaySeconds: fields.number('delay') ?? 5,
      notify: fields.texts('notify'),
      listen: fields.texts('listen'),
    },
  ];
}

export const META_ACTIONS = [
  'flush_handlers',
  'end_host',
  'end_play',
  'clear_host_errors',
  'noop',
  'reset_connection',
] as const;

function parseMeta(source: SourceFile, raw: Raw, base: Pick<Task, 'place' | 'name' | 'settings'>): PlayItem[] {
  const action = META_ACTIONS.find((candidate) => raw.kind === 'scalar' && raw.value === candidate);
  if (action !== undefined) return [{ kind: 'meta', ...base, action }];
  const suggestion = raw.kind === 'scalar' ? suggestName(raw.source, META_ACTIONS) : null;
  reportError(
    source,
    raw,
    `${describeNode(raw)} is not a supported meta action`,
    `one of ${META_ACTIONS.join(', ')}`,
    suggestion,
  );
  return [];
}

/** Returns the key that names the task's module, and reports any unknown keys. */
function findModuleKey(source: SourceFile, raw: RawMap): string | null {
  const nonKeywords = [...raw.entries.keys()].filter((key) => !TASK_KEYWORDS.includes(key));
  const isKnown = (key: string) =>
    MODULES_BY_NAME.has(key) || /^(?:ansible\.builtin\.)?(?:include_tasks|import_tasks|meta)$/.test(key);
  const known = nonKeywords.filter(isKnown);
  for (const key of nonKeywords)
    if (!isKnown(key)) reportUnknownKey(source, raw, key, known.length > 0 ? TASK_KEYWORDS : listKnownNames());
  if (known.length > 1)
    reportError(source, raw, `this task has more than one module: ${known.join(' and ')}`, 'exactly one');
  if (nonKeywords.length === 0) reportError(source, raw, 'this task has no module', 'a module such as command or copy');
  return known[0] ?? null;
}

function listKnownNames(): string[] {
  return [
    ...TASK_KEYWORDS,
    ...[...MODULES_BY_NAME.keys()].filter((name) => !name.includes('.')),
    'include_tasks',
    'import_tasks',
  ];
}

export function checkKeys(source: SourceFile, raw: RawMap, known: readonly string[]): void {
  for (const key of raw.entries.keys()) if (!known.includes(key)) reportUnknownKey(source, raw, key, known);
}

function reportUnknownKey(source: SourceFile, raw: RawMap, key: string, known: readonly string[]): void {
  if (hasTooManyErrors(source.findings)) return;
  const value = raw.entries.get(key) as Raw;
  const short = key.replace(/^\w+\.\w+\./, '');
  const hint = Object.hasOwn(UNSUPPORTED_HINTS, short) ? UNSUPPORTED_HINTS[short] : undefined;
  const suggestion = hint === undefined ? suggestName(key, known) : null;
  const problem = hint === undefined ? `unknown keyword or module '${key}'` : `'${key}' is not supported: ${hint}`;
  const alternative =
    suggestion !== null ? '' : `; ${hint === undefined ? 'if Ansible has it, ' : 'or '}${REAL_ANSIBLE_HINT}`;
  reportErrorAtKey(source, value, problem + alternative, null, suggestion);
}

/**
 * Merges the keywords of a task, block or play with the settings that it inherits. A keyword overrides the inherited
 * value. Conditions, tags, variables and environments are added to the inherited ones instead.
 */
export function parseSettings(fields: KeywordReader, inherited: TaskSettings): TaskSettings {
  // The inventory chooses the program that changes the user. These methods all have the same result.
  fields.choice('become_method', /^(?:\w+\.\w+\.)?(?:sudo|su|doas)$/, 'sudo, su or doas');
  return {
    when: [...inherited.when, ...(fields.conditions('when') ?? [])],
    tags: [...new Set([...inherited.tags, ...fields.texts('tags')])],
    vars: [...inherited.vars, ...(fields.raw('vars') === undefined ? [] : [fields.variables('vars')])],
    environment: [...inherited.environment, ...[fields.value('environment') ?? []].flat()],
    become: fields.flag('become') ?? inherited.become,
    becomeUser: fields.text('become_user') ?? inherited.becomeUser,
    remoteUser: fields.text('remote_user') ?? inherited.remoteUser,
    connection: fields.choice('connection', CONNECTION_TYPES, 'ssh or local') ?? inherited.connection,
    ignoreErrors: fields.flag('ignore_errors') ?? inherited.ignoreErrors,
    ignoreUnreachable: fields.flag('ignore_unreachable') ?? inherited.ignoreUnreachable,
    noLog: fields.flag('no_log') ?? inherited.noLog,
    checkMode: fields.flag('check_mode') ?? inherited.checkMode,
    diff: fields.flag('diff') ?? inherited.diff,
    delegateTo: fields.text('delegate_to') ?? inherited.delegateTo,
    runOnce: fields.flag('run_once') ?? inherited.runOnce,
    anyErrorsFatal: fields.flag('any_errors_fatal') ?? inherited.anyErrorsFatal,
  };
}

export const DEFAULT_SETTINGS: TaskSettings = {
  when: [],
  tags: [],
  vars: [],
  environment: [],
  become: undefined,
  becomeUser: undefined,
  remoteUser: undefined,
  connection: undefined,
  ignoreErrors: false,
  ignoreUnreachable: false,
  noLog: false,
  checkMode: undefined,
  diff: undefined,
  delegateTo: undefined,
  runOnce: false,
  anyErrorsFatal: false,
};

function parseLoop(fields: KeywordReader): Loop | null {
  const { source } = fields;
  const loopKeys = LOOP_KEYWORDS.filter((key) => fields.raw(key) !== undefined);
  const [loopKey] = loopKeys;
  const control = fields.raw('loop_control');
  if (control !== undefined && control.kind !== 'map')
    reportError(source, control, `${describeNode(control)} is not valid here`, 'a mapping');
  if (control?.kind === 'map') checkKeys(source, control, LOOP_CONTROL_KEYWORDS);
  if (loopKey === undefined) return null;
  const raw = fields.raw(loopKey) as Raw;
  if (loopKeys.length > 1)
    reportError(source, raw, `a task can have only one loop, but this one has ${loopKeys.join(' and ')}`);
  const controlFields = control?.kind === 'map' ? new KeywordReader(source, control) : null;
  return {
    over: fields.value(loopKey),
    keyword: loopKey,
    variable: controlFields?.variableName('loop_var') ?? 'item',
    indexVariable: controlFields?.variableName('index_var') ?? null,
    label: controlFields?.value('label'),
    pauseSeconds: controlFields?.number('pause') ?? 0,
    place: getPosition(source, raw),
  };
}
