/**
 * Streams one director's events over a dedicated connection. After a disconnect it reconnects and resumes from the last
 * event.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type AgentEvent, agentEvent } from '../../model/status/event.ts';
import { createAgentClient, createDialer } from '../transport/agent-client/client.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import { type HostFailure, toHostFailure } from './host-failure.ts';
import type { Target } from './read-hosts.ts';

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

/**
 * Fetches all events that a director has stored.
 * @throws a connection or agent error
 */
export async function fetchStoredEvents(target: Target, connect: Connect, signal: AbortSignal): Promise<AgentEvent[]> {
  const connection = await connect(target.connection, { signal });
  try {
    const events: AgentEvent[] = [];
    for await (const event of streamEvents(connection, target, '/v1/events', signal)) events.push(event);
    return events;
  } finally {
    await connection.close().catch(() => undefined);
  }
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
  while (!signal.aborted) {
    let connection: Connection | undefined;
    try {
      connection = await connect(target.connection, { signal });
      for await (const event of streamEvents(connection, target, `/v1/events?follow&since=${lastSeq}`, signal, () => {
        if (isLost) onBack();
        isLost = false;
        pauseMs = MIN_RETRY_DELAY_MS;
      })) {
        lastSeq = event.seq;
        onEvent(event);
      }
      throw new Error(`${target.wanted.host}: the agent closed the event stream`);
    } catch (error) {
      if (signal.aborted) return;
      if (!isLost) onLost(toHostFailure(target.wanted.host, error));
      isLost = true;
    } finally {
      await connection?.close().catch(() => undefined);
    }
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
  { wanted }: Target,
  path: string,
  signal: AbortSignal,
  onLine?: () => void,
): AsyncGenerator<AgentEvent, void, undefined> {
  const client = createAgentClient(wanted.host, createDialer(connection));
  for await (const line of client.stream(path, { signal })) {
    onLine?.();
    const event = agentEvent.safeParse(line);
    if (event.success) yield event.data;
  }
}
