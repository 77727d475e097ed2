/**
 * Handlers run in the order in which they stand, once a host, behind each section of a play. What was notified and could not run
 * is written down on the host (notes.ts), and runs with the next play that has it.
 */
import type { Item, Task } from '../definition/playbook.ts';
import { type HostState, isIn } from './host-state.ts';
import { forgetStep } from './pending-handlers.ts';
import type { Stage } from './run-context.ts';
import { send } from './send-steps.ts';
import { runAlone } from './standalone-tasks.ts';
import { nameFor } from './task-names.ts';
import { isAlone, runSegment } from './task-segments.ts';

export async function flushHandlers(stage: Stage, hosts: readonly HostState[]): Promise<void> {
  const { play, run } = stage;
  const handlers = play.handlers.flatMap(tasksIn);
  const called = new Map<HostState, Set<string>>();
  for (const handler of handlers) {
    const names = (state: HostState) => [nameFor(stage, state, handler), ...handler.listen];
    const meant = hosts.filter(
      (state) => isIn(state) && names(state).some((name) => state.notified.has(name) || state.leftover.has(name)),
    );
    if (meant.length === 0 || run.options.stopping()) continue;
    if (isAlone(handler)) await runAlone(stage, meant, handler, true);
    else await runSegment(stage, meant, [handler], true);
    for (const state of meant.filter(isIn)) called.set(state, new Set([...(called.get(state) ?? []), ...names(state)]));
  }
  await Promise.all([...called].map(([state, names]) => forget(stage, state, names)));
}

async function forget({ run }: Stage, state: HostState, names: ReadonlySet<string>): Promise<void> {
  const done = [...names].filter((name) => state.notified.has(name) || state.leftover.has(name));
  for (const name of done) {
    state.notified.delete(name);
    state.leftover.delete(name);
  }
  // A note that stays only makes the handler run once more.
  if (!run.options.check) await send(run.options, state, [forgetStep(done)]).catch(() => undefined);
}

function tasksIn(item: Item): Task[] {
  if (item.kind === 'task') return [item];
  return item.kind === 'block' ? item.block.flatMap(tasksIn) : [];
}
