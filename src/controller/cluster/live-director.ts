/**
 * Directors as they are watched for hours: one connection each, over which the agent tells what changes; when it breaks, or nothing
 * is heard, another is made, for as long as it takes.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { AgentState } from '../../model/status/agent-state.ts';
import { type AgentEvent, agentEvent } from '../../model/status/event.ts';
import type { DirectorView } from '../../model/status/status-tables.ts';
import { createAgentClient, createDialer } from '../transport/agent-client/client.ts';
import { watchState } from '../transport/agent-client/state-stream.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import type { Target } from './hosts.ts';
import { pollDirectors } from './poll-directors.ts';

export type LiveUpdate =
  | { readonly type: 'state'; readonly director: string; readonly state: AgentState }
  /** Nothing is known of it just now; `silence` of the view says why, unless something else speaks there. */
  | { readonly type: 'silent'; readonly view: DirectorView }
  | { readonly type: 'event'; readonly event: AgentEvent };

export interface LiveOptions {
  readonly everyMs: number;
  readonly onUpdate: (update: LiveUpdate) => void;
}

/** Beyond the interval: an agent that tells nothing for longer is not reached any more. */
const STREAM_TIMEOUT_MS = 5_000;
const CONNECT_TIMEOUT_MS = 8_000;
const RETRY_MS = { first: 500, most: 5_000 } as const;

export class LiveDirector {
  readonly name: string;
  readonly #target: Target;
  readonly #connect: Connect;
  readonly #options: LiveOptions;
  readonly #ended = new AbortController();
  #everyMs: number;
  #connection: Connection | null = null;
  #streaming = new AbortController();
  /** Of the last event that was told. */
  #seq = 0;
  #retryMs: number = RETRY_MS.first;

  constructor(target: Target, connect: Connect, options: LiveOptions) {
    this.name = target.wanted.host;
    this.#target = target;
    this.#connect = connect;
    this.#options = options;
    this.#everyMs = options.everyMs;
  }

  /** For what else there is to ask or to tell; null: it is not reached. */
  get connection(): Connection | null {
    return this.#connection;
  }

  pace(everyMs: number): void {
    if (everyMs === this.#everyMs) return;
    this.#everyMs = everyMs;
    this.#streaming.abort();
  }

  /** Until {@link end}. Never rejects. */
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
      this.#retryMs = Math.min(RETRY_MS.most, this.#retryMs * 2);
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

  /** As long as the agent speaks; another pace begins anew. */
  async #streamState(connection: Connection): Promise<void> {
    const client = createAgentClient(this.name, createDialer(connection));
    while (!this.#ended.signal.aborted) {
      this.#streaming = new AbortController();
      const { signal } = this.#streaming;
      const everyMs = this.#everyMs;
      const watchdog = setTimeout(
        () => this.#streaming.abort(new Error('silence')),
        everyMs + STREAM_TIMEOUT_MS + CONNECT_TIMEOUT_MS,
      );
      void this.#streamEvents(client, signal);
      try {
        for await (const state of watchState(client, { everyMs, signal })) {
          watchdog.refresh();
          this.#retryMs = RETRY_MS.first;
          this.#options.onUpdate({ type: 'state', director: this.name, state });
        }
      } finally {
        clearTimeout(watchdog);
        this.#streaming.abort();
      }
      if (everyMs === this.#everyMs) throw new Error(`${this.name}: nothing is heard of its agent any more`);
    }
  }

  /** They come beside the state; when they end, the state's end says why. */
  async #streamEvents(client: ReturnType<typeof createAgentClient>, signal: AbortSignal): Promise<void> {
    try {
      for await (const line of client.stream(`/v1/events?follow&since=${this.#seq}`, { signal })) {
        const event = agentEvent.safeParse(line);
        if (!event.success) continue;
        this.#seq = event.data.seq;
        this.#options.onUpdate({ type: 'event', event: event.data });
      }
    } catch {
      // told by the state's stream
    }
  }

  /** A connection that still works tells what is there instead of an agent, and also the state of an agent that has no stream yet. */
  async #reportStreamFailure(error: unknown): Promise<void> {
    const failure = { director: this.name, state: null, silence: (error as Error).message };
    const connection = this.#connection;
    if (connection === null) return this.#options.onUpdate({ type: 'silent', view: failure });
    const polled = { target: this.#target, connection, failure: null };
    const [view = failure] = await pollDirectors([polled]);
    if (polled.connection === null) await this.#disconnect();
    if (view.state === null) this.#options.onUpdate({ type: 'silent', view });
    else this.#options.onUpdate({ type: 'state', director: this.name, state: view.state });
  }
}
