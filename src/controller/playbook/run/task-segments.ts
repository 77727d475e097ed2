/**
 * Tasks that follow each other, for all hosts at once. As in Ansible a host waits for the others after every task whose effect
 * they might see; what only touches its own host (files, settings, a look) follows without waiting, in the same round trip
 * unless it needs a result that is still on its way.
 */
import type { Item, Task } from '../definition/playbook.ts';
import { type Prepared, perform, type Tell } from './execute-tasks.ts';
import type { HostState } from './host-state.ts';
import { Board } from './ordered-reporter.ts';
import { preparePieces } from './prepare-task.ts';
import type { Stage } from './run-context.ts';
import { hasVaryingName, shownName } from './task-names.ts';
import { NotYet } from './variable-scope.ts';

/** How many of the items from `from` on go together: at least the first. */
export function segmentAt(items: readonly Item[], from: number, hosts: number): Task[] {
  const tasks: Task[] = [];
  for (const item of items.slice(from)) {
    if (item.kind !== 'task' || isAlone(item)) break;
    if (tasks.length > 0 && !mayFollow(tasks, item, hosts)) break;
    tasks.push(item);
    if (item.settings.anyErrorsFatal) break;
  }
  return tasks;
}

/** Names are made before the first task runs, so one with variables does not follow a task that sets some. */
function mayFollow(before: readonly Task[], task: Task, hosts: number): boolean {
  const sets = ({ register, module }: Task): boolean => register !== null || module.kind !== 'host';
  return (hosts === 1 || isQuiet(task)) && !(hasVaryingName(task) && before.some(sets));
}

/** Done in a way of its own: once for all hosts, or elsewhere. */
export function isAlone({ module, settings }: Task): boolean {
  return (
    module.kind === 'cluster' ||
    module.once === true ||
    (settings.runOnce !== false && settings.runOnce !== undefined) ||
    settings.delegateTo !== undefined
  );
}

function isQuiet({ module, changedWhen, settings }: Task): boolean {
  if (settings.anyErrorsFatal) return false;
  if (module.kind === 'controller') return true;
  const saysUnchanged = changedWhen?.some(({ expression }) => /^\s*(?:false|no)\s*$/i.test(expression)) ?? false;
  return module.kind === 'host' && (module.apart === true || saysUnchanged);
}

export async function runSegment(
  stage: Stage,
  hosts: readonly HostState[],
  tasks: readonly Task[],
  isHandler = false,
): Promise<void> {
  const { emit, stopping } = stage.run.options;
  const headlines = tasks.map((task) => ({
    name: shownName(stage, hosts, task),
    handler: isHandler,
    place: task.place,
  }));
  const board = new Board(
    headlines,
    hosts.map(({ host }) => host.name),
    emit,
  );
  const positions = new Map(hosts.map((state) => [state, 0]));
  const isGoing = (state: HostState) => state.status === 'ok' && (positions.get(state) ?? 0) < tasks.length;
  while (hosts.some(isGoing) && !stopping()) {
    await Promise.all(
      hosts.filter(isGoing).map(async (state) => {
        const reached = await advance(stage, state, tasks, positions.get(state) ?? 0, board);
        positions.set(state, reached);
        if (!isGoing(state)) board.leave(state.host.name);
      }),
    );
  }
}

/** As far as the host comes without the others. @returns the task that it stands before */
async function advance(
  stage: Stage,
  state: HostState,
  tasks: readonly Task[],
  from: number,
  board: Board,
): Promise<number> {
  const { name } = state.host;
  const tell: Tell = (task, status, result, item) => {
    const told = { type: 'result' as const, host: name, task: board.nameOf(tasks.indexOf(task)), status, result };
    board.tell(tasks.indexOf(task), item === undefined ? told : { ...told, item });
  };
  let position = from;
  while (position < tasks.length && state.status === 'ok' && !stage.run.options.stopping()) {
    const batch = prepareBatch(stage, state, tasks.slice(position), position === from);
    const [first] = batch;
    if (first === undefined) break;
    stage.run.options.emit({ type: 'at', host: name, task: board.nameOf(position) });
    await perform(stage, state, batch, { tell });
    position += batch.length;
    board.pass(name, position);
  }
  return position;
}

/** What can go in one round trip: up to the first task that needs a result of those before it. */
function prepareBatch(stage: Stage, state: HostState, tasks: readonly Task[], isTogether: boolean): Prepared[] {
  const batch: Prepared[] = [];
  try {
    for (const task of tasks) {
      const pieces = preparePieces(stage, state, task, { isTogether: isTogether && batch.length === 0 });
      if (batch.length > 0 && !pieces.every(({ step, result }) => step !== null || result !== null)) break;
      batch.push({ task, pieces });
      if (task.register !== null) state.pending.add(task.register);
      if (endsBatch(task, pieces)) break;
    }
  } catch (error) {
    if (!(error instanceof NotYet)) throw error;
  } finally {
    state.pending.clear();
  }
  return batch;
}

/** What comes after it depends on how it ends, and that is not the exit code's to say. */
function endsBatch({ module, changedWhen, failedWhen, until }: Task, pieces: Prepared['pieces']): boolean {
  return (
    module.kind !== 'host' ||
    failedWhen !== null ||
    changedWhen?.some(({ expression }) => !/^\s*(?:true|false|yes|no)\s*$/i.test(expression)) ||
    until !== null ||
    pieces.some(({ result }) => result?.failed === true)
  );
}
