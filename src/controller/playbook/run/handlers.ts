/**
 * Runs the notified handlers after each task list of a play (`pre_tasks`, `tasks`, `post_tasks`). Handlers run in the
 * order of their definition, once per host. If a notified handler could not run, its marker file stays on the host (see
 * pending-handlers.ts). The next play that defines this handler then runs the handler.
 */
import type { PlayItem, Task } from '../definition/playbook.ts';
import { type HostState, isActive } from './host-state.ts';
import { buildClearHandlersStep } from './pending-handlers.ts';
import type { PlayBatch } from './playbook-run-state.ts';
import { runStandaloneTask } from './run-unbatched-tasks.ts';
import { sendSteps } from './send-task-scripts.ts';
import { isStandalone, runSegment } from './task-batches.ts';
import { resolveTaskName } from './task-names.ts';

export async function flushHandlers(playBatch: PlayBatch, hosts: readonly HostState[]): Promise<void> {
  const { play, run } = playBatch;
  const handlers = play.handlers.flatMap(collectTasks);
  const called = new Map<HostState, Set<string>>();
  for (const handler of handlers) {
    const names = (state: HostState) => [resolveTaskName(playBatch, state, handler), ...handler.listen];
    const notifiedHosts = hosts.filter(
      (state) =>
        isActive(state) && names(state).some((name) => state.notified.has(name) || state.pendingHandlers.has(name)),
    );
    if (notifiedHosts.length === 0 || run.options.stopping()) continue;
    if (isStandalone(handler)) await runStandaloneTask(playBatch, notifiedHosts, handler, true);
    else await runSegment(playBatch, notifiedHosts, [handler], true);
    for (const state of notifiedHosts.filter(isActive))
      called.set(state, new Set([...(called.get(state) ?? []), ...names(state)]));
  }
  await Promise.all([...called].map(([state, names]) => clearNotifications(playBatch, state, names)));
}

async function clearNotifications({ run }: PlayBatch, state: HostState, names: ReadonlySet<string>): Promise<void> {
  const done = [...names].filter((name) => state.notified.has(name) || state.pendingHandlers.has(name));
  for (const name of done) {
    state.notified.delete(name);
    state.pendingHandlers.delete(name);
  }
  // Ignore errors: if the marker file is not removed, the handler merely runs once more.
  if (!run.options.check) await sendSteps(run.options, state, [buildClearHandlersStep(done)]).catch(() => undefined);
}

function collectTasks(item: PlayItem): Task[] {
  if (item.kind === 'task') return [item];
  return item.kind === 'block' ? item.block.flatMap(collectTasks) : [];
}
