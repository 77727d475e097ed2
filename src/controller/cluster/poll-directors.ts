/** Directors as they are watched: a connection each, asked for the agent's state again and again. */

import type { DirectorView } from '../../model/status/status-tables.ts';
import { agentFact } from '../host/facts/agent-status.ts';
import { unitsFact } from '../host/facts/systemd-units.ts';
import { AGENT_QUESTION } from '../host/operations/facts-query.ts';
import { KEEPALIVED_UNIT } from '../host/operations/keepalived-service.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import { failureOf, type HostFailure } from './failure.ts';
import type { Target } from './hosts.ts';

export interface Watched {
  readonly target: Target;
  connection: Connection | null;
  failure: HostFailure | null;
  isDialled?: boolean;
}

/** Never throws for a director that is not there. */
export async function openDirectors(targets: readonly Target[], connect: Connect): Promise<Watched[]> {
  return Promise.all(
    targets.map(async (target): Promise<Watched> => {
      try {
        return { target, connection: await connect(target.connection), failure: null };
      } catch (error) {
        return { target, connection: null, failure: failureOf(target.wanted.host, error) };
      }
    }),
  );
}

/** Dials those that are lost anew, aside; the next look finds them, or says why not. */
export function reopenLost(watched: readonly Watched[], connect: Connect, signal: AbortSignal): void {
  for (const one of watched.filter(({ connection, isDialled }) => connection === null && !isDialled)) {
    one.isDialled = true;
    void connect(one.target.connection, { signal })
      .then(
        (connection) => {
          if (signal.aborted) void connection.close().catch(() => undefined);
          else Object.assign(one, { connection, failure: null });
        },
        (error: unknown) => {
          one.failure = failureOf(one.target.wanted.host, error);
        },
      )
      .finally(() => {
        one.isDialled = false;
      });
  }
}

/** One look at all of them. A connection that broke stays broken until it is made anew: the view says so. */
export async function watch(watched: readonly Watched[]): Promise<DirectorView[]> {
  return Promise.all(watched.map(look));
}

async function look(one: Watched): Promise<DirectorView> {
  const director = one.target.wanted.host;
  if (one.connection === null)
    return { director, state: null, silence: one.failure === null ? 'not connected' : sentenceOf(one.failure) };
  try {
    const asked = [
      { name: agentFact.name, text: agentFact.script(AGENT_QUESTION) },
      { name: unitsFact.name, text: unitsFact.script([{ name: KEEPALIVED_UNIT, socket: null }]) },
    ];
    const { steps } = await one.connection.runScript(asked, { timeoutMs: 15_000 });
    const { state, silence } = agentFact.parse(steps[0]?.stdout ?? '');
    if (state === null && unitsFact.parse(steps[1]?.stdout ?? '')[KEEPALIVED_UNIT]?.active) {
      const addresses = one.target.wanted.director?.interfaces.map(({ address }) => address) ?? [];
      return { director, state, silence: null, foreign: { program: 'keepalived', addresses } };
    }
    return { director, state, silence: state === null ? `the agent gives no state: ${silence}` : null };
  } catch (error) {
    one.failure = failureOf(director, error);
    one.connection = null;
    return { director, state: null, silence: sentenceOf(one.failure) };
  }
}

/** Cause and next step in one sentence. */
function sentenceOf({ message, hints }: HostFailure): string {
  return [
    message,
    ...hints.slice(0, 1).map((hint) => hint.replace(/^[A-Z](?![A-Z])/, (letter) => letter.toLowerCase())),
  ]
    .join('; ')
    .replace(/\.$/, '');
}

export async function closeDirectors(watched: readonly Watched[]): Promise<void> {
  await Promise.all(watched.map(({ connection }) => connection?.close().catch(() => undefined)));
}
