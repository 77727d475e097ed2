/** Tasks, blocks and includes. What is given to a block or an import is handed down to its tasks here. */
import { type Raw, type RawMap, shown } from '../../../model/config/parser/raw-tree.ts';
import { closest } from '../../../model/config/suggest-name.ts';
import type { Item, Loop, Settings, Task } from '../definition/playbook.ts';
import { MODULES_BY_NAME } from '../modules/module-registry.ts';
import { readInclude } from './includes.ts';
import { Fields } from './keyword-reader.ts';
import { BLOCK, LOOP_CONTROL, REFUSED, SHARED, TASK } from './keywords.ts';
import { readArguments } from './module-arguments.ts';
import { complain, complainOfKey, placeOf, type Source } from './source-file.ts';

const DEEPEST = 20;

export function readItems(source: Source, raw: Raw | undefined, above: Settings, depth = 0): Item[] {
  if (raw === undefined || (raw.kind === 'scalar' && raw.value === null)) return [];
  if (raw.kind !== 'list') {
    complain(source, raw, `${shown(raw)} does not fit here`, 'a list of tasks');
    return [];
  }
  return raw.items.flatMap((item): Item[] => {
    if (item.kind === 'map' && depth <= DEEPEST) return readItem(source, item, above, depth);
    complain(source, item, depth > DEEPEST ? 'nested too deeply' : `${shown(item)} is no task`, 'a mapping');
    return [];
  });
}

function readItem(source: Source, raw: RawMap, above: Settings, depth: number): Item[] {
  const fields = new Fields(source, raw);
  const settings = settingsOf(fields, above);
  const placed = { place: placeOf(source, raw), name: fields.text('name'), settings };
  if (BLOCK.some((key) => raw.entries.has(key))) {
    checkKeys(source, raw, [...SHARED, ...BLOCK]);
    if (!raw.entries.has('block')) complain(source, raw, "'block' is missing");
    const [block = [], rescue = [], always = []] = BLOCK.map((key) =>
      readItems(source, fields.raw(key), settings, depth + 1),
    );
    return [{ kind: 'block', ...placed, block, rescue, always }];
  }
  const key = moduleKey(source, raw);
  if (key === null) return [];
  const value = raw.entries.get(key) as Raw;
  const short = key.replace(/^ansible\.(?:builtin|legacy)\./, '');
  if (short === 'include_tasks' || short === 'import_tasks') {
    return readInclude(short, value, { fields, placed, above, loop: loopOf(fields), depth, readItems });
  }
  if (short === 'meta') return readMeta(source, value, placed);
  return readTask(key, value, fields, placed);
}

function readTask(key: string, value: Raw, fields: Fields, placed: Pick<Task, 'place' | 'name' | 'settings'>): Item[] {
  const module = MODULES_BY_NAME.get(key);
  if (module === undefined) return [];
  const until = fields.conditions('until');
  return [
    {
      kind: 'task',
      ...placed,
      moduleName: key,
      module,
      args: readArguments(fields.source, module, value, fields.raw('args')),
      loop: loopOf(fields),
      register: fields.text('register'),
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

const ACTIONS = ['flush_handlers', 'end_host', 'end_play', 'clear_host_errors', 'noop', 'reset_connection'] as const;

function readMeta(source: Source, raw: Raw, placed: Pick<Task, 'place' | 'name' | 'settings'>): Item[] {
  const action = ACTIONS.find((one) => raw.kind === 'scalar' && raw.value === one);
  if (action !== undefined) return [{ kind: 'meta', ...placed, action }];
  const suggestion = raw.kind === 'scalar' ? closest(raw.source, ACTIONS) : null;
  complain(source, raw, `${shown(raw)} does not fit behind meta`, `one of ${ACTIONS.join(', ')}`, suggestion);
  return [];
}

/** The key that names what the task does; what is wrong with the others is told on the way. */
function moduleKey(source: Source, raw: RawMap): string | null {
  const others = [...raw.entries.keys()].filter((key) => !TASK.includes(key));
  const isKnown = (key: string) =>
    MODULES_BY_NAME.has(key) || /^(?:ansible\.builtin\.)?(?:include_tasks|import_tasks|meta)$/.test(key);
  const known = others.filter(isKnown);
  for (const key of others) if (!isKnown(key)) unknownKey(source, raw, key, known.length > 0 ? TASK : allNames());
  if (known.length > 1) complain(source, raw, `this task has two modules: ${known.join(' and ')}`, 'one');
  if (others.length === 0) complain(source, raw, 'this task has no module', 'one, such as command or copy');
  return known[0] ?? null;
}

function allNames(): string[] {
  return [
    ...TASK,
    ...[...MODULES_BY_NAME.keys()].filter((name) => !name.includes('.')),
    'include_tasks',
    'import_tasks',
  ];
}

export function checkKeys(source: Source, raw: RawMap, known: readonly string[]): void {
  for (const key of raw.entries.keys()) if (!known.includes(key)) unknownKey(source, raw, key, known);
}

function unknownKey(source: Source, raw: RawMap, key: string, known: readonly string[]): void {
  const value = raw.entries.get(key) as Raw;
  const short = key.replace(/^\w+\.\w+\./, '');
  const why = Object.hasOwn(REFUSED, short) ? REFUSED[short] : undefined;
  if (why !== undefined) complainOfKey(source, value, `'${key}' is not supported: ${why}`);
  else
    complainOfKey(source, value, `'${key}' is no keyword and no module that is known here`, null, closest(key, known));
}

/** The innermost wins; conditions, tags, variables and environments add up. */
export function settingsOf(fields: Fields, above: Settings): Settings {
  return {
    when: [...above.when, ...(fields.conditions('when') ?? [])],
    tags: [...new Set([...above.tags, ...fields.texts('tags')])],
    vars: [...above.vars, ...(fields.raw('vars') === undefined ? [] : [fields.variables('vars')])],
    environment: [...above.environment, ...[fields.value('environment') ?? []].flat()],
    become: fields.flag('become') ?? above.become,
    becomeUser: fields.text('become_user') ?? above.becomeUser,
    ignoreErrors: fields.flag('ignore_errors') ?? above.ignoreErrors,
    ignoreUnreachable: fields.flag('ignore_unreachable') ?? above.ignoreUnreachable,
    noLog: fields.flag('no_log') ?? above.noLog,
    checkMode: fields.flag('check_mode') ?? above.checkMode,
    diff: fields.flag('diff') ?? above.diff,
    delegateTo: fields.text('delegate_to') ?? above.delegateTo,
    runOnce: fields.flag('run_once') ?? above.runOnce,
    anyErrorsFatal: fields.flag('any_errors_fatal') ?? above.anyErrorsFatal,
  };
}

export const NO_SETTINGS: Settings = {
  when: [],
  tags: [],
  vars: [],
  environment: [],
  become: undefined,
  becomeUser: undefined,
  ignoreErrors: false,
  ignoreUnreachable: false,
  noLog: false,
  checkMode: undefined,
  diff: undefined,
  delegateTo: undefined,
  runOnce: false,
  anyErrorsFatal: false,
};

function loopOf(fields: Fields): Loop | null {
  const { source } = fields;
  const ways = ['loop', 'with_items', 'with_list', 'with_dict'].filter((key) => fields.raw(key) !== undefined);
  const [way] = ways;
  const control = fields.raw('loop_control');
  if (control !== undefined && control.kind !== 'map')
    complain(source, control, `${shown(control)} does not fit here`, 'a mapping');
  if (control?.kind === 'map') checkKeys(source, control, LOOP_CONTROL);
  if (way === undefined) return null;
  const raw = fields.raw(way) as Raw;
  if (ways.length > 1) complain(source, raw, `a task has one loop, not ${ways.join(' and ')}`);
  const own = control?.kind === 'map' ? new Fields(source, control) : null;
  return {
    over: fields.value(way),
    flat: way === 'with_items',
    variable: own?.text('loop_var') ?? 'item',
    indexVariable: own?.text('index_var') ?? null,
    label: own?.value('label'),
    pauseSeconds: own?.number('pause') ?? 0,
    place: placeOf(source, raw),
  };
}
