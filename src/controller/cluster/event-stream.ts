/** Events of one director over its own connection; when that is lost, another is made and the rest is asked for. */
import { setTimeout as pause } from 'node:timers/promises';
import { type AgentEvent, agentEvent } from '../../model/status/event.ts';
import { createAgentClient, createDialer } from '../transport/agent-client/client.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import { type HostFailure, toHostFailure } from './failure.ts';
import type { Target } from './hosts.ts';

const MIN_RETRY_DELAY_MS = 1_000;
const MAX_RETRY_DELAY_MS = 15_000;

export interface EventListener {
  readonly onEvent: (event: AgentEvent) => void;
  /** The director cannot be heard just now; told once until it is heard again. */
  readonly onLost: (failure: HostFailure) => void;
  readonly onBack: () => void;
}

/** All that a director has kept. @throws what the connection or the agent says */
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

/** Those that are kept, then each as it comes, until the signal fires. Never throws. */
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
      throw new Error(`${target.wanted.host}: the agent has ended the stream`);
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

/** What is no event of this version is passed over: a newer agent may tell more. */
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
