/**
 * Sends the shell scripts of playbook tasks to a host. The first transfer on each connection also defines the shared
 * shell functions. It also reads which handlers are still due from an interrupted playbook.
 */
import type { Step, StepResult } from '../../transport/shell/script-step-types.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { FUNCTIONS_STEP } from '../host-scripts/wrap-task-script.ts';
import type { HostState } from './host-state.ts';
import { READ_PENDING_HANDLERS_STEP } from './pending-handlers.ts';
import type { PlayOptions } from './playbook-run-state.ts';

/**
 * The default time limit for a task's shell script. It is long enough for a package upgrade over a slow link. SSH
 * keepalives detect a lost connection much sooner, after about 25 s.
 */
export const STEP_TIMEOUT_MS = 1_800_000;
const SETUP_STEPS = [FUNCTIONS_STEP, READ_PENDING_HANDLERS_STEP];

const initialized = new WeakSet<Connection>();

type ConnectOptions = Pick<PlayOptions, 'connect' | 'signal'>;

export interface SendOptions {
  readonly timeoutMs?: number;
  readonly onStep?: (result: StepResult, index: number) => void;
}

/** Runs the steps in one round trip and stops at the first failure. @throws ConnectionFailure */
export async function sendSteps(
  { connect, signal }: ConnectOptions,
  state: HostState,
  steps: readonly Step[],
  { timeoutMs = STEP_TIMEOUT_MS, onStep }: SendOptions = {},
): Promise<readonly StepResult[]> {
  state.connection ??= connect(state.host.connection, { signal });
  const connection = await state.connection;
  const before = initialized.has(connection) ? [] : SETUP_STEPS;
  initialized.add(connection);
  const { steps: results } = await connection.runScript([...before, ...steps], {
    signal,
    timeoutMs,
    cutsOutput: true,
    onStep: (result, index) => {
      if (index >= before.length) onStep?.(result, index - before.length);
      else if (before[index] === READ_PENDING_HANDLERS_STEP)
        for (const name of splitLines(result.stdout)) noteMarker(state, name);
    },
  });
  return results.slice(before.length);
}

function noteMarker(state: HostState, handler: string): void {
  // A marker that this run wrote through an earlier connection does not show that the handler is due.
  if (!state.handlerMarkers.has(handler)) state.pendingHandlers.add(handler);
  state.handlerMarkers.set(handler, state);
}

function splitLines(text: string): string[] {
  return text.split('\n').filter((line) => line !== '');
}

/** Closes the connections to the host. A new connection is opened when the next script is sent. */
export async function disconnect(state: HostState): Promise<void> {
  const { connection } = state;
  state.connection = null;
  const closing = connection?.then((opened) => opened.close()).catch(() => undefined);
  await Promise.all([closing, ...[...state.otherLogins.values()].map(disconnect)]);
}
