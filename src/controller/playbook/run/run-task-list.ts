/** Runs a list of tasks, blocks, includes and meta tasks in order, on all hosts of a batch. */
import { join } from 'node:path';
import type { Block, Include, Meta, PlayItem, Variables } from '../definition/playbook.ts';
import { expandToText } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import { flushHandlers } from './handlers.ts';
import { type HostState, hasFailed, isActive } from './host-state.ts';
import type { PlayBatch } from './playbook-run-state.ts';
import {
  areConditionsMet,
  buildLoopVariables,
  failedResult,
  isSkippedWithoutItem,
  resolveLoopItems,
} from './prepare-task.ts';
import { runStandaloneTask } from './run-unbatched-tasks.ts';
import { disconnect } from './send-task-scripts.ts';
import { isSelectedByTags } from './tag-filter.ts';
import { findSegment, runSegment } from './task-batches.ts';
import { evaluateKeyword, TaskError } from './task-error.ts';
import { createScope } from './variable-scope.ts';

/** Called between tasks. Returns true if the play must stop, for example because too many hosts have failed. */
export type ShouldStop = () => boolean;

export async function runItems(
  playBatch: PlayBatch,
  hosts: readonly HostState[],
  all: readonly PlayItem[],
  shouldStop: ShouldStop,
): Promise<void> {
  const { options } = playBatch.run;
  const items = all.filter((item) => item.kind === 'block' || isSelectedByTags(item.settings.tags, options));
  for (let at = 0; at < items.length && !options.stopping() && !shouldStop();) {
    const active = hosts.filter(isActive);
    const item = items[at];
    if (item === undefined || active.length === 0) return;
    const segment = findSegment(items, at, active.length);
    at += Math.max(1, segment.length);
    if (segment.length > 0) await runSegment(playBatch, active, segment);
    else await runItem(playBatch, active, item, shouldStop);
    if (active.filter(hasFailed).some((state) => isFatal(playBatch, state, segment.at(-1) ?? item)))
      halt(playBatch.batch);
  }
}

async function runItem(
  playBatch: PlayBatch,
  hosts: readonly HostState[],
  item: PlayItem,
  shouldStop: ShouldStop,
): Promise<void> {
  switch (item.kind) {
    case 'task':
      return runStandaloneTask(playBatch, hosts, item);
    case 'block':
      return runBlock(playBatch, hosts, item, shouldStop);
    case 'include':
      return runInclude(playBatch, hosts, item, shouldStop);
    case 'meta':
      return runMeta(playBatch, hosts, item);
  }
}

function isFatal(playBatch: PlayBatch, state: HostState, item: PlayItem): boolean {
  const { anyErrorsFatal, vars } = item.settings;
  return evaluateKeyword(item, anyErrorsFatal, createScope(playBatch, state, { vars }));
}

/** Stops the play on all hosts that are still active. Used when a host fails while `any_errors_fatal` is set. */
function halt(hosts: readonly HostState[]): void {
  for (const state of hosts.filter(isActive)) Object.assign(state, { status: 'ended', isHalted: true });
}

async function runBlock(
  playBatch: PlayBatch,
  hosts: readonly HostState[],
  { block, rescue, always }: Block,
  shouldStop: ShouldStop,
): Promise<void> {
  await runItems(playBatch, hosts, block, shouldStop);
  const failedHosts = hosts.filter(({ status }) => status === 'failed');
  if (rescue.length > 0 && failedHosts.length > 0) {
    for (const state of failedHosts) rescueHost(state);
    await runItems(playBatch, [...failedHosts, ...resume(hosts)], rescue, () => false);
  }
  if (always.length === 0) return;
  // Reactivate failed hosts for the `always` section, then mark them as failed again.
  const failedStates = hosts.flatMap((state) => (state.status === 'failed' ? [{ state, failure: state.failure }] : []));
  for (const { state } of failedStates) state.status = 'ok';
  const halted = resume(hosts);
  await runItems(playBatch, hosts, always, () => false);
  for (const { state, failure } of failedStates)
    if (state.status === 'ok') Object.assign(state, { status: 'failed', failure });
  halt(halted);
}

/**
 * Reactivates the hosts that were stopped because of `any_errors_fatal`.
 * @returns the reactivated hosts
 */
function resume(hosts: readonly HostState[]): HostState[] {
  const halted = hosts.filter(({ isHalted }) => isHalted);
  for (const state of halted) Object.assign(state, { status: 'ok', isHalted: false });
  return halted;
}

/**
 * Reactivates a failed host for a `rescue` section, and stores the failure in the variables `ansible_failed_task` and
 * `ansible_failed_result`.
 */
function rescueHost(state: HostState): void {
  const { failure, counts, registered } = state;
  registered.set('ansible_failed_task', { name: failure?.name ?? '' });
  registered.set('ansible_failed_result', failure?.result ?? null);
  counts.failed -= 1;
  counts.rescued += 1;
  Object.assign(state, { status: 'ok', failure: null });
}

interface IncludedFile {
  readonly path: string;
  readonly loopVars: Variables;
}

async function runInclude(
  playBatch: PlayBatch,
  hosts: readonly HostState[],
  include: Include,
  shouldStop: ShouldStop,
): Promise<void> {
  const runners = selectRunners(playBatch, hosts, include);
  const filesByHost = new Map(runners.map((state) => [state, resolveIncludedFiles(playBatch, state, include)]));
  const rounds = Math.max(0, ...[...filesByHost.values()].map(({ length }) => length));
  for (let round = 0; round < rounds; round += 1) {
    const groups = Map.groupBy(hosts.filter(isActive), (state) => filesByHost.get(state)?.[round]?.path);
    for (const [path, members] of groups) {
      if (path === undefined) continue;
      for (const state of members)
        state.includeVars.push({
          parameters: include.parameters,
          loopVars: filesByHost.get(state)?.[round]?.loopVars ?? {},
        });
      await runItems(playBatch, members, include.files.get(path) ?? [], shouldStop);
      for (const state of members) state.includeVars.pop();
    }
  }
}

/** With `run_once`, only the first host runs the included tasks, and the others get none of their results. */
function selectRunners(playBatch: PlayBatch, hosts: readonly HostState[], include: Include): readonly HostState[] {
  const [first] = hosts;
  const { runOnce, vars } = include.settings;
  return first !== undefined && evaluateKeyword(include, runOnce, createScope(playBatch, first, { vars }))
    ? [first]
    : hosts;
}

function resolveIncludedFiles(playBatch: PlayBatch, state: HostState, include: Include): IncludedFile[] {
  const { settings, loop, files } = include;
  const resolveFile = (loopVars: Variables): IncludedFile[] => {
    const scope = createScope(playBatch, state, { vars: settings.vars, loopVars });
    if (!areConditionsMet(settings.when, scope)) return [];
    const name = expandToText(include.file, scope);
    const path = [...files.keys()].find((key) => key === name || key.endsWith(join('/', name)));
    if (path === undefined) throw new TaskError(`include_tasks: cannot find the file ${name}`);
    return [{ path, loopVars }];
  };
  try {
    if (loop === null) return resolveFile({});
    const items = resolveLoopItems(loop, createScope(playBatch, state, { vars: settings.vars }));
    return items.flatMap((item, index) => resolveFile(buildLoopVariables(loop, item, index)));
  } catch (error) {
    if (!(error instanceof TaskError || error instanceof TemplateError)) throw error;
    if (loop !== null && isSkippedWithoutItem(include, createScope(playBatch, state, { vars: settings.vars })))
      return [];
    const { file, line, column } = include.place;
    failHost(playBatch, state, include.name ?? 'include_tasks', `${file}:${line}:${column}: ${error.message}`);
    return [];
  }
}

function failHost(playBatch: PlayBatch, state: HostState, task: string, message: string): void {
  const result = failedResult(message);
  state.counts.failed += 1;
  Object.assign(state, { status: 'failed', failure: { task, result, cause: null } });
  playBatch.run.options.emit({ type: 'result', host: state.host.name, task, status: 'failed', result });
}

async function runMeta(playBatch: PlayBatch, hosts: readonly HostState[], { action, settings }: Meta): Promise<void> {
  // As in Ansible, the first host decides whether the play ends.
  const selected = hosts.slice(0, action === 'end_play' ? 1 : undefined).filter((state) => {
    try {
      return areConditionsMet(settings.when, createScope(playBatch, state, { vars: settings.vars }));
    } catch (error) {
      if (!(error instanceof TaskError)) throw error;
      failHost(playBatch, state, 'meta', error.message);
      return false;
    }
  });
  if (selected.length === 0) return;
  if (action === 'flush_handlers') await flushHandlers(playBatch, selected);
  else if (action === 'reset_connection') await Promise.all(selected.map(disconnect));
  else if (action === 'end_host') changeStatus('ended', 'ok', selected);
  else if (action === 'end_play') changeStatus('ended', 'ok', playBatch.targets);
  else if (action === 'clear_host_errors') changeStatus('ended', 'failed', playBatch.targets);
}

function changeStatus(status: HostState['status'], before: HostState['status'], hosts: readonly HostState[]): void {
  for (const state of hosts) if (state.status === before) state.status = status;
}
