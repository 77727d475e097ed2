/** Streams one director's events over a connection of its own, and resumes after a disconnect. */

import { addAbortListener } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { AgentEvent } from '../../model/status/event.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import { AgentClient } from './agent-client/client.ts';
import { type PoolSource, withDirectorPool } from './director-pool.ts';
import type { HostFailure } from './host-failure.ts';
import type { Target } from './read-hosts.ts';

const FETCH_TIMEOUT_MS = 60_000;
const MIN_RETRY_DELAY_MS = 1_000;
const MAX_RETRY_DELAY_MS = 15_000;

export interface EventListener {
  readonly onEvent: (event: AgentEvent) => void;
  /** Called once for each loss of the stream. */
  readonly onLost: (failure: HostFailure) => void;
  readonly onBack: () => void;
}

/** Fetches the events that each director has stored. */
export function fetchStoredEvents(source: PoolSource): Promise<(AgentEvent[] | HostFailure)[]> {
  return withDirectorPool(source, (pool) =>
    pool.eachAgent((connection, director) => new AgentClient(director, connection).storedEvents(FETCH_TIMEOUT_MS)),
  );
}

/**
 * Delivers the events that a director has stored, and then its new events, until the signal is aborted. Never throws.
 */
export async function followEvents(
  target: Target,
  connect: Connect,
  { onEvent, onLost, onBack }: EventListener,
  signal: AbortSignal,
): Promise<void> {
  let lastSeq = 0;
  let isLost = false;
  let pauseMs = MIN_RETRY_DELAY_MS;
  const onLine = (): void => {
    if (isLost) onBack();
    isLost = false;
    pauseMs = MIN_RETRY_DELAY_MS;
  };
  const follow = async (connection: Connection, director: string): Promise<never> => {
    for await (const event of new AgentClient(director, connection).events(signal, lastSeq, onLine)) {
      lastSeq = event.seq;
      onEvent(event);
    }
    throw new Error(`${director}: the agent closed the event stream`);
  };
  const source: PoolSource = { targets: [target], connect: (host) => connect(host, { signal }) };
  while (!signal.aborted) {
    const [failure] = await withDirectorPool(source, (pool) => {
      // Without this, Ctrl-C would wait for the timeout of a silent connection.
      const listener = addAbortListener(signal, () => void pool.close());
      return pool.eachAgent(follow).finally(() => listener[Symbol.dispose]());
    });
    if (failure !== undefined && !isLost && !signal.aborted) onLost(failure);
    isLost = true;
    await pause(pauseMs, undefined, { signal }).catch(() => undefined);
    pauseMs = Math.min(MAX_RETRY_DELAY_MS, pauseMs * 2);
  }
}
