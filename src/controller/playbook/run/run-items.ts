/** Tasks, blocks and includes in their order, for all hosts of a batch. */
import { join } from 'node:path';
import type { Block, Include, Item, Meta, Variables } from '../definition/playbook.ts';
import { textOf } from '../jinja/python-values.ts';
import { templated } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import { flushHandlers } from './handlers.ts';
import { type HostState, isIn, isOut } from './host-state.ts';
import { areMet, failed, itemsOf, loopVariables } from './prepare-task.ts';
import type { Stage } from './run-context.ts';
import { hangUp } from './send-steps.ts';
import { runAlone } from './standalone-tasks.ts';
import { isWanted } from './tag-filter.ts';
import { TaskError } from './task-error.ts';
import { runSegment, segmentAt } from './task-segments.ts';
import { scopeFor } from './variable-scope.ts';

/** Called after every task that others may have to stop for; true: the play is over. */
export type IsOver = () => boolean;

export async function runItems(
  stage: Stage,
  hosts: readonly HostState[],
  all: readonly Item[],
  isOver: IsOver,
): Promise<void> {
  const { options } = stage.run;
  const items = all.filter((item) => item.kind === 'block' || isWanted(item.settings.tags, options));
  for (let at = 0; at < items.length && !options.stopping() && !isOver(); ) {
    const active = hosts.filter(isIn);
    const item = items[at];
    if (item === undefined || active.length === 0) return;
    const segment = segmentAt(items, at, active.length);
    at += Math.max(1, segment.length);
    if (segment.length > 0) await runSegment(stage, active, segment);
    else await runOne(stage, active, item, isOver);
    if (item.settings.anyErrorsFatal === true && active.some(isOut)) halt(stage.batch);
  }
}

async function runOne(stage: Stage, hosts: readonly HostState[], item: Item, isOver: IsOver): Promise<void> {
  switch (item.kind) {
    case 'task':
      return runAlone(stage, hosts, item);
    case 'block':
      return runBlock(stage, hosts, item, isOver);
    case 'include':
      return runInclude(stage, hosts, item, isOver);
    case 'meta':
      return runMeta(stage, hosts, item);
  }
}

/** any_errors_fatal: nobody goes on. */
function halt(hosts: readonly HostState[]): void {
  for (const state of hosts.filter(isIn)) Object.assign(state, { status: 'ended', isHalted: true });
}

async function runBlock(
  stage: Stage,
  hosts: readonly HostState[],
  { block, rescue, always }: Block,
  isOver: IsOver,
): Promise<void> {
  await runItems(stage, hosts, block, isOver);
  const fallen = hosts.filter(({ status }) => status === 'failed');
  if (rescue.length > 0 && fallen.length > 0) {
    for (const state of fallen) raise(state);
    await runItems(stage, [...fallen, ...resume(hosts)], rescue, () => false);
  }
  if (always.length === 0) return;
  // Who is out comes back for what is always done, and is out again afterwards.
  const out = hosts.flatMap((state) => (state.status === 'failed' ? [{ state, failure: state.failure }] : []));
  for (const { state } of out) state.status = 'ok';
  const halted = resume(hosts);
  await runItems(stage, hosts, always, () => false);
  for (const { state, failure } of out) if (state.status === 'ok') Object.assign(state, { status: 'failed', failure });
  halt(halted);
}

/** @returns those that were halted, and are not any more */
function resume(hosts: readonly HostState[]): HostState[] {
  const halted = hosts.filter(({ isHalted }) => isHalted);
  for (const state of halted) Object.assign(state, { status: 'ok', isHalted: false });
  return halted;
}

/** Back into the run, with what it failed by at hand. */
function raise(state: HostState): void {
  const { failure, counts, known } = state;
  known.set('ansible_failed_task', { name: failure?.name ?? '' });
  known.set('ansible_failed_result', failure?.result ?? null);
  counts.failed -= 1;
  counts.rescued += 1;
  Object.assign(state, { status: 'ok', failure: null });
}

interface Entry {
  readonly path: string;
  readonly given: Variables;
}

async function runInclude(stage: Stage, hosts: readonly HostState[], include: Include, isOver: IsOver): Promise<void> {
  const wanted = new Map(hosts.map((state) => [state, entriesOf(stage, state, include)]));
  const rounds = Math.max(0, ...[...wanted.values()].map(({ length }) => length));
  for (let round = 0; round < rounds; round += 1) {
    const groups = Map.groupBy(hosts.filter(isIn), (state) => wanted.get(state)?.[round]?.path);
    for (const [path, members] of groups) {
      if (path === undefined) continue;
      for (const state of members) state.frames.push(wanted.get(state)?.[round]?.given ?? {});
      await runItems(stage, members, include.files.get(path) ?? [], isOver);
      for (const state of members) state.frames.pop();
    }
  }
}

/** The files that this host includes, one for each item of a loop. */
function entriesOf(stage: Stage, state: HostState, include: Include): Entry[] {
  const { settings, loop, files } = include;
  const one = (own: Variables): Entry[] => {
    const scope = scopeFor(stage, state, { vars: settings.vars, own });
    if (!areMet(settings.when, scope)) return [];
    const name = textOf(templated(include.file, scope));
    const path = [...files.keys()].find((key) => key === name || key.endsWith(join('/', name)));
    if (path === undefined) throw new TaskError(`there is no file ${name} to include`);
    return [{ path, given: { ...Object.assign({}, ...settings.vars), ...own } }];
  };
  try {
    if (loop === null) return one({});
    const items = itemsOf(loop, scopeFor(stage, state, { vars: settings.vars }));
    return items.flatMap((item, index) => one(loopVariables(loop, item, index)));
  } catch (error) {
    if (!(error instanceof TaskError || error instanceof TemplateError)) throw error;
    const { file, line, column } = include.place;
    fall(stage, state, include.name ?? 'include_tasks', `${file}:${line}:${column}: ${error.message}`);
    return [];
  }
}

function fall(stage: Stage, state: HostState, task: string, message: string): void {
  const result = failed(message);
  state.counts.failed += 1;
  Object.assign(state, { status: 'failed', failure: { task, result, cause: null } });
  stage.run.options.emit({ type: 'result', host: state.host.name, task, status: 'failed', result });
}

async function runMeta(stage: Stage, hosts: readonly HostState[], { action, settings }: Meta): Promise<void> {
  const meant = hosts.filter((state) => {
    try {
      return areMet(settings.when, scopeFor(stage, state, { vars: settings.vars }));
    } catch (error) {
      if (!(error instanceof TaskError)) throw error;
      fall(stage, state, 'meta', error.message);
      return false;
    }
  });
  if (meant.length === 0) return;
  if (action === 'flush_handlers') await flushHandlers(stage, meant);
  else if (action === 'reset_connection') await Promise.all(meant.map(hangUp));
  else if (action === 'end_host') become('ended', 'ok', meant);
  else if (action === 'end_play') become('ended', 'ok', stage.targets);
  else if (action === 'clear_host_errors') become('ok', 'failed', stage.targets);
}

function become(status: HostState['status'], before: HostState['status'], hosts: readonly HostState[]): void {
  for (const state of hosts) if (state.status === before) state.status = status;
}
