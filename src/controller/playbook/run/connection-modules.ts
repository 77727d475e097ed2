/** Modules that have the connection itself in hand: reboot, wait_for_connection. */
import { setTimeout as pause } from 'node:timers/promises';
import type { AccessModule, HostAccess, ModuleResult } from '../definition/module.ts';
import { taskStep } from '../host-scripts/task-step.ts';
import type { HostState } from './host-state.ts';
import type { Piece } from './prepare-task.ts';
import type { PlayOptions } from './run-context.ts';
import { hangUp, send } from './send-steps.ts';

export function accessResult(options: PlayOptions, state: HostState, piece: Piece): Promise<ModuleResult> {
  const { connect, signal, emit } = options;
  const name = piece.task.name ?? piece.task.moduleName;
  const access: HostAccess = {
    ...piece.context,
    nowMs: () => performance.now(),
    pause: async (ms) => void (await pause(ms, undefined, { signal })),
    say: (what) => emit({ type: 'doing', host: state.host.name, what }),
    async run(text, { timeoutMs } = {}) {
      const setting = { name, check: piece.checks, diff: false, environment: {}, user: null };
      const [printed] = await send(
        options,
        state,
        [taskStep(text, setting)],
        timeoutMs === undefined ? {} : { timeoutMs },
      );
      if (printed === undefined) throw new Error('the host did not answer');
      return printed;
    },
    async reconnect({ timeoutMs }) {
      await hangUp(state);
      const connection = await connect(state.host.connection, { signal, connectTimeoutMs: timeoutMs });
      state.connection = Promise.resolve(connection);
    },
  };
  return (piece.task.module as AccessModule).run(piece.args as never, access);
}
