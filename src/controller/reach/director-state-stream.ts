/** Streams a director's state over one connection, which is reopened without limit. */

import { setTimeout as pause } from 'node:timers/promises';
import type { AgentState } from '../../model/status/agent-state.ts';
import { hasCapability } from '../../model/status/capabilities.ts';
import { isRead, isUnread, type UnreadDirector } from '../../model/status/director-view.ts';
import type { AgentEvent } from '../../model/status/event.ts';
import { type HistorySample, historyLine } from '../../model/status/load-state.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import { AgentClient } from './agent-client/client.ts';
import { readDirector } from './read-director.ts';
import type { Target } from './read-hosts.ts';

export type LiveUpdate =
  | { readonly type: 'state'; readonly director: string; readonly state: AgentState }
  /** The director's state is not available. */
  | { readonly type: 'silent'; readonly view: UnreadDirector }
  | { readonly type: 'samples'; readonly director: string; readonly samples: readonly HistorySample[] }
  | { readonly type: 'event'; readonly event: AgentEvent };

export interface LiveOptions {
  readonly everyMs: number;
  readonly onUpdate: (update: LiveUpdate) => void;
}

/**
 * The time to wait for data from an agent, in addition to the update interval and {@link CONNECT_TIMEOUT_MS}. The state
 * stream is aborted if the agent sends no state for the sum of these three times.
 */
const STREAM_TIMEOUT_MS = 5_000;
const CONNECT_TIMEOUT_MS = 8_000;
/** If a state is this late, a poll finds out whether the agent hangs. */
const STALL_MS = 500;
/** The states of a large cluster are often late, and a poll costs as much as a state. */
const PROBE_PAUSE_MS = 30_000;
const MIN_RETRY_MS = 500;
const MAX_RETRY_MS = 5_000;

export class LiveDirector {
  readonly name: string;
  readonly #target: Target;
  readonly #connect: Connect;
  readonly #options: LiveOptions;
  readonly #ended = new AbortController();
  #everyMs: number;
  #connection: Connection | null = null;
  #streaming = new AbortController();
  /** Sequence number of the last delivered event. */
  #seq = 0;
  #retryMs = MIN_RETRY_MS;
  #nextProbeMs = 0;

  constructor(target: Target, connect: Connect, options: LiveOptions) {
    this.name = target.wanted.host;
    this.#target = target;
    this.#connect = connect;
    this.#options = options;
    this.#everyMs = options.everyMs;
  }

  /** Callers may use it for their own requests. null while the director is unreachable. */
  get connection(): Connection | null {
    return this.#connection;
  }

  /** Changes the interval at which the agent sends its state. A change restarts the state stream. */
  setUpdateInterval(everyMs: number): void {
    if (everyMs === this.#everyMs) return;
    this.#everyMs = everyMs;
    this.#streaming.abort();
  }

  /** Receives the director's state and events until {@link end} is called. The returned promise never rejects. */
  async follow(): Promise<void> {
    const { signal } = this.#ended;
    while (!signal.aborted) {
      try {
        this.#connection ??= await this.#connect(this.#target.connection, {
          signal,
          connectTimeoutMs: CONNECT_TIMEOUT_MS,
        });
        await this.#streamState(this.#connection);
      } catch (error) {
        if (!signal.aborted) await this.#reportStreamFailure(error);
      }
      await pause(this.#retryMs, undefined, { signal }).catch(() => undefined);
      this.#retryMs = Math.min(MAX_RETRY_MS, this.#retryMs * 2);
    }
  }

  async end(): Promise<void> {
    this.#ended.abort();
    this.#streaming.abort();
    await this.#disconnect();
  }

  async #disconnect(): Promise<void> {
    const connection = this.#connection;
    this.#connection = null;
    await connection?.close().catch(() => undefined);
  }

  /**
   * Receives the agent's state until the agent stops sending. If the update interval changes, the stream is restarted.
   */
  async #streamState(connection: Connection): Promise<void> {
    const client = new AgentClient(this.name, connection);
    while (!this.#ended.signal.aborted) {
      this.#streaming = new AbortController();
      const { signal } = this.#streaming;
      const everyMs = this.#everyMs;
      const watchdog = setTimeout(
        () => this.#streaming.abort(new Error('the state stream timed out')),
        everyMs + STREAM_TIMEOUT_MS + CONNECT_TIMEOUT_MS,
      );
      const stall = setTimeout(() => void this.#reportIfHung(connection, signal), everyMs + STALL_MS);
      // The state stream reports the same failure.
      this.#streamEvents(client, signal).catch(() => undefined);
      let isFirst = true;
      try {
        for await (const state of client.states(everyMs, signal)) {
          if (isFirst && hasCapability(state, 'history')) this.#streamSamples(client, signal).catch(() => undefined);
          isFirst = false;
          watchdog.refresh();
          stall.refresh();
          this.#retryMs = MIN_RETRY_MS;
          this.#options.onUpdate({ type: 'state', director: this.name, state });
        }
      } finally {
        clearTimeout(watchdog);
        clearTimeout(stall);
        this.#streaming.abort();
      }
      if (everyMs === this.#everyMs) throw new Error(`${this.name}: the agent stopped sending state updates`);
    }
  }

  async #reportIfHung(connection: Connection, signal: AbortSignal): Promise<void> {
    if (performance.now() < this.#nextProbeMs) return;
    this.#nextProbeMs = performance.now() + PROBE_PAUSE_MS;
    // The state stream reports a broken connection.
    const view = await readDirector(this.#target, connection).catch(() => null);
    if (view !== null && isUnread(view) && view.isHung && !signal.aborted)
      this.#options.onUpdate({ type: 'silent', view });
  }

  async #streamEvents(client: AgentClient, signal: AbortSignal): Promise<void> {
    for await (const event of client.events(signal, this.#seq)) {
      this.#seq = event.seq;
      this.#options.onUpdate({ type: 'event', event });
    }
  }

  async #streamSamples(client: AgentClient, signal: AbortSignal): Promise<void> {
    for await (const line of client.stream('/v1/history?follow', signal))
      this.#options.onUpdate({ type: 'samples', director: this.name, samples: historyLine.parse(line).samples });
  }

  /**
   * Reports a failure of the state stream. If the connection still works, the director is polled once instead. Polling
   * detects keepalived, and also works with older agents that cannot stream their state.
   */
  async #reportStreamFailure(error: unknown): Promise<void> {
    const toUnread = (cause: unknown): UnreadDirector => ({ director: this.name, silence: (cause as Error).message });
    const view =
      this.#connection === null
        ? toUnread(error)
        : await readDirector(this.#target, this.#connection).catch(async (cause: unknown) => {
            await this.#disconnect();
            return toUnread(cause);
          });
    this.#options.onUpdate(isRead(view) ? { type: 'state', ...view } : { type: 'silent', view });
  }
}
