/** Runs the modules that control the connection itself: reboot and wait_for_connection. */
import { setTimeout as pause } from 'node:timers/promises';
import type { ConnectionContext, ConnectionModule } from '../definition/module.ts';
import type { ModuleResult } from '../definition/module-result.ts';
import { buildTaskStep } from '../host-scripts/wrap-task-script.ts';
import type { HostState } from './host-state.ts';
import type { PlayOptions } from './playbook-run-state.ts';
import type { Invocation } from './prepare-task.ts';
import { disconnect, sendSteps } from './send-task-scripts.ts';

export function runConnectionModule(
  options: PlayOptions,
  state: HostState,
  invocation: Invocation,
): Promise<ModuleResult> {
  const { connect, signal, emit } = options;
  const name = invocation.task.name ?? invocation.task.moduleName;
  const context: ConnectionContext = {
    ...invocation.context,
    nowMs: () => performance.now(),
    pause: async (ms) => void (await pause(ms, undefined, { signal })),
    reportProgress: (what) => emit({ type: 'doing', host: state.host.name, what }),
    async run(text, { timeoutMs } = {}) {
      const stepOptions = { name, check: invocation.isCheckMode, diff: false, environment: {}, user: null };
      const [output] = await sendSteps(
        options,
        state,
        [buildTaskStep(text, stepOptions)],
        timeoutMs === undefined ? {} : { timeoutMs },
      );
      if (output === undefined) throw new Error('the host did not respond');
      return output;
    },
    async reconnect({ timeoutMs }) {
      await disconnect(state);
      const connection = await connect(state.host.connection, { signal, connectTimeoutMs: timeoutMs });
      state.connection = Promise.resolve(connection);
    },
  };
  return (invocation.task.module as ConnectionModule).run(invocation.args as never, context);
}
