/** Polls the agent state of directors, over one connection each. */

import type { DirectorView } from '../../model/status/status-tables.ts';
import { agentFact } from '../host/facts/agent-status.ts';
import { unitsFact } from '../host/facts/systemd-units.ts';
import { KEEPALIVED_UNIT } from '../host/operations/keepalived-service.ts';
import { AGENT_QUERY } from '../host/operations/required-host-facts.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import { rethrowOwnerConflict } from './cluster-ownership.ts';
import { type HostFailure, toHostFailure } from './host-failure.ts';
import type { Target } from './read-hosts.ts';

export interface PolledDirector {
  readonly target: Target;
  connection: Connection | null;
  failure: HostFailure | null;
  isConnecting?: boolean;
}

/**
 * Opens an SSH connection to each director. Connection failures are recorded in the result, not thrown.
 * @throws FatalHostError (policy) if `connect` rejects a director of another cluster
 */
export async function openDirectors(targets: readonly Target[], connect: Connect): Promise<PolledDirector[]> {
  const directors = await Promise.all(
    targets.map(async (target): Promise<PolledDirector> => {
      try {
        return { target, connection: await connect(target.connection), failure: null };
      } catch (error) {
        return { target, connection: null, failure: toHostFailure(target.wanted.host, error) };
      }
    }),
  );
  try {
    for (const { failure } of directors) rethrowOwnerConflict(failure);
  } catch (error) {
    await closeDirectors(directors);
    throw error;
  }
  return directors;
}

/**
 * Reconnects in the background to the directors whose connection was lost. A later poll uses the new connection or
 * reports the failure.
 */
export function reconnectDirectors(directors: readonly PolledDirector[], connect: Connect, signal: AbortSignal): void {
  for (const polled of directors.filter(({ connection, isConnecting }) => connection === null && !isConnecting)) {
    polled.isConnecting = true;
    void connect(polled.target.connection, { signal })
      .then(
        (connection) => {
          if (signal.aborted) void connection.close().catch(() => undefined);
          else Object.assign(polled, { connection, failure: null });
        },
        (error: unknown) => {
          polled.failure = toHostFailure(polled.target.wanted.host, error);
        },
      )
      .finally(() => {
        polled.isConnecting = false;
      });
  }
}

/** Polls all directors once. A broken connection is reported in that director's result and is not reopened here. */
export async function pollDirectors(directors: readonly PolledDirector[]): Promise<DirectorView[]> {
  return Promise.all(directors.map(pollDirector));
}

async function pollDirector(polled: PolledDirector): Promise<DirectorView> {
  const director = polled.target.wanted.host;
  if (polled.connection === null)
    return {
      director,
      state: null,
      silence: polled.failure === null ? 'not connected' : formatFailure(polled.failure),
    };
  try {
    const queries = [
      { name: agentFact.name, text: agentFact.script(AGENT_QUERY) },
      { name: unitsFact.name, text: unitsFact.script([{ name: KEEPALIVED_UNIT, socket: null }]) },
    ];
    const { steps } = await polled.connection.runScript(queries, { timeoutMs: 15_000 });
    const { state, silence } = agentFact.parse(steps[0]?.stdout ?? '');
    if (state === null && unitsFact.parse(steps[1]?.stdout ?? '')[KEEPALIVED_UNIT]?.active) {
      const addresses = polled.target.wanted.director?.interfaces.map(({ address }) => address) ?? [];
      return { director, state, silence: null, foreign: { program: 'keepalived', addresses } };
    }
    return { director, state, silence: state === null ? `cannot read the agent's state: ${silence}` : null };
  } catch (error) {
    polled.failure = toHostFailure(director, error);
    polled.connection = null;
    return { director, state: null, silence: formatFailure(polled.failure) };
  }
}

/** Joins the failure message and its first hint into one sentence. */
function formatFailure({ message, hints }: HostFailure): string {
  return [
    message,
    ...hints.slice(0, 1).map((hint) => hint.replace(/^[A-Z](?![A-Z])/, (letter) => letter.toLowerCase())),
  ]
    .join('; ')
    .replace(/\.$/, '');
}

export async function closeDirectors(directors: readonly PolledDirector[]): Promise<void> {
  await Promise.all(directors.map(({ connection }) => connection?.close().catch(() => undefined)));
}
