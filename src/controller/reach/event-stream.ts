/**
 * Streams one director's events over a dedicated connection. After a disconnect it reconnects and resumes from the last
 * event.
 */
import { addAbortListener } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { type AgentEvent, agentEvent } from '../../model/status/event.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import { AgentFailure } from './agent-client/agent-failure.ts';
import { createAgentClient, createDialer } from './agent-client/client.ts';
import type { PoolSource } from './director-pool.ts';
import { withDirectorPool } from './director-pool.ts';
import type { HostFailure } from './host-failure.ts';
import type { Target } from './read-hosts.ts';

const FETCH_TIMEOUT_MS = 60_000;
const MIN_RETRY_DELAY_MS = 1_000;
const MAX_RETRY_DELAY_MS = 15_000;

export interface EventListener {
  readonly onEvent: (event: AgentEvent) => void;
  /**
   * Called when the event stream is lost. The callback is not called again until the stream has been restored and is
   * lost once more.
   */
  readonly onLost: (failure: HostFailure) => void;
  readonly onBack: () => void;
}

/** Fetches the events that each director has stored. */
export function fetchStoredEvents(source: PoolSource): Promise<(AgentEvent[] | HostFailure)[]> {
  return withDirectorPool(source, (pool) =>
    pool.eachAgent(async (connection, director) => {
      const limit = AbortSignal.timeout(FETCH_TIMEOUT_MS);
      const events: AgentEvent[] = [];
      for await (const event of streamEvents(connection, director, '/v1/events', limit)) events.push(event);
      if (limit.aborted) throw new AgentFailure(director, { kind: 'timeout', afterMs: FETCH_TIMEOUT_MS });
      return events;
    }),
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
    const path = `/v1/events?follow&since=${lastSeq}`;
    for await (const event of streamEvents(connection, director, path, signal, onLine)) {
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

/**
 * Yields the events that an agent sends. Lines that do not match the event schema are skipped, because a newer agent
 * may send unknown events.
 */
async function* streamEvents(
  connection: Connection,
  director: string,
  path: string,
  signal: AbortSignal,
  onLine?: () => void,
): AsyncGenerator<AgentEvent, void, undefined> {
  const client = createAgentClient(director, createDialer(connection));
  for await (const line of client.stream(path, { signal })) {
    onLine?.();
    const event = agentEvent.safeParse(line);
    if (event.success) yield event.data;
  }
}
