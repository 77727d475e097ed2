/**
 * Tasks that follow each other, for all hosts at once. As in Ansible a host waits for the others after every task whose effect
 * they might see; what only touches its own host (files, settings, a look) follows without waiting, in the same round trip
 * unless it needs a result that is still on its way.
 */
import type { PlayItem, Task } from '../definition/playbook.ts';
import { executeTasks, type PreparedTask, type ReportResult } from './execute-tasks.ts';
import type { HostState } from './host-state.ts';
import { OrderedReporter } from './ordered-reporter.ts';
import { prepareInvocations } from './prepare-task.ts';
import type { PlayBatch } from './run-context.ts';
import { getDisplayName, hasTemplatedName } from './task-names.ts';
import { ResultPendingError } from './variable-scope.ts';

/** How many of the items from `from` on go together: at least the first. */
export function findSegment(items: readonly PlayItem[], from: number, hosts: number): Task[] {
  const tasks: Task[] = [];
  for (const item of items.slice(from)) {
    if (item.kind !== 'task' || isStandalone(item)) break;
    if (tasks.length > 0 && !mayFollow(tasks, item, hosts)) break;
    tasks.push(item);
    if (item.settings.anyErrorsFatal) break;
  }
  return tasks;
}

/** Names are made before the first task runs, so one with variables does not follow a task that sets some. */
function mayFollow(before: readonly Task[], task: Task, hosts: number): boolean {
  const setsVariables = ({ register, module }: Task): boolean => register !== null || module.kind !== 'host';
  return (hosts === 1 || needsNoBarrier(task)) && !(hasTemplatedName(task) && before.some(setsVariables));
}

/** Done in a way of its own: once for all hosts, or elsewhere. */
export function isStandalone({ module, settings }: Task): boolean {
  return (
    module.kind === 'cluster' ||
    module.once === true ||
    (settings.runOnce !== false && settings.runOnce !== undefined) ||
    settings.delegateTo !== undefined
  );
}

function needsNoBarrier({ module, changedWhen, settings }: Task): boolean {
  if (settings.anyErrorsFatal) return false;
  if (module.kind === 'controller') return true;
  const isNeverChanged = changedWhen?.some(({ expression }) => /^\s*(?:false|no)\s*$/i.test(expression)) ?? false;
  return module.kind === 'host' && (module.hostLocal === true || isNeverChanged);
}

export async function runSegment(
  stage: PlayBatch,
  hosts: readonly HostState[],
  tasks: readonly Task[],
  isHandler = false,
): Promise<void> {
  const { emit, stopping } = stage.run.options;
  const headers = tasks.map((task) => ({
    name: getDisplayName(stage, hosts, task),
    handler: isHandler,
    place: task.place,
  }));
  const reporter = new OrderedReporter(
    headers,
    hosts.map(({ host }) => host.name),
    emit,
  );
  const positions = new Map(hosts.map((state) => [state, 0]));
  const hasTasksLeft = (state: HostState) => state.status === 'ok' && (positions.get(state) ?? 0) < tasks.length;
  while (hosts.some(hasTasksLeft) && !stopping()) {
    await Promise.all(
      hosts.filter(hasTasksLeft).map(async (state) => {
        const reached = await advanceHost(stage, state, tasks, positions.get(state) ?? 0, reporter);
        positions.set(state, reached);
        if (!hasTasksLeft(state)) reporter.finishHost(state.host.name);
      }),
    );
  }
}

/** As far as the host comes without the others. @returns the task that it stands before */
async function advanceHost(
  stage: PlayBatch,
  state: HostState,
  tasks: readonly Task[],
  from: number,
  reporter: OrderedReporter,
): Promise<number> {
  const { name } = state.host;
  const report: ReportResult = (task, status, result, item) => {
    const event = {
      type: 'result' as const,
      host: name,
      task: reporter.getTaskName(tasks.indexOf(task)),
      status,
      result,
    };
    reporter.report(tasks.indexOf(task), item === undefined ? event : { ...event, item });
  };
  let position = from;
  while (position < tasks.length && state.status === 'ok' && !stage.run.options.stopping()) {
    const batch = prepareBatch(stage, state, tasks.slice(position), position === from);
    const [first] = batch;
    if (first === undefined) break;
    stage.run.options.emit({ type: 'at', host: name, task: reporter.getTaskName(position) });
    await executeTasks(stage, state, batch, { report });
    position += batch.length;
    reporter.advanceHost(name, position);
  }
  return position;
}

/** What can go in one round trip: up to the first task that needs a result of those before it. */
function prepareBatch(
  stage: PlayBatch,
  state: HostState,
  tasks: readonly Task[],
  areHostsInSync: boolean,
): PreparedTask[] {
  const batch: PreparedTask[] = [];
  try {
    for (const task of tasks) {
      const invocations = prepareInvocations(stage, state, task, {
        areHostsInSync: areHostsInSync && batch.length === 0,
      });
      if (batch.length > 0 && !invocations.every(({ step, result }) => step !== null || result !== null)) break;
      batch.push({ task, invocations });
      if (task.register !== null) state.pending.add(task.register);
      if (endsBatch(task, invocations)) break;
    }
  } catch (error) {
    if (!(error instanceof ResultPendingError)) throw error;
  } finally {
    state.pending.clear();
  }
  return batch;
}

/** What comes after it depends on how it ends, and that is not the exit code's to say. */
function endsBatch(
  { module, changedWhen, failedWhen, until }: Task,
  invocations: PreparedTask['invocations'],
): boolean {
  return (
    module.kind !== 'host' ||
    failedWhen !== null ||
    changedWhen?.some(({ expression }) => !/^\s*(?:true|false|yes|no)\s*$/i.test(expression)) ||
    until !== null ||
    invocations.some(({ result }) => result?.failed === true)
  );
}
