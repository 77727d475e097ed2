/**
 * Directors as they are watched for hours: one connection each, over which the agent tells what changes; when it breaks, or nothing
 * is heard, another is made, for as long as it takes.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { AgentState } from '../../model/status/agent-state.ts';
import { type AgentEvent, agentEvent } from '../../model/status/event.ts';
import type { DirectorView } from '../../model/status/status-tables.ts';
import { createAgentClient, dialThrough } from '../transport/agent-client/client.ts';
import { watchState } from '../transport/agent-client/state-stream.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import type { Target } from './hosts.ts';
import { watch } from './poll-directors.ts';

export type LiveNews =
  | { readonly type: 'state'; readonly director: string; readonly state: AgentState }
  /** Nothing is known of it just now; `silence` of the view says why, unless something else speaks there. */
  | { readonly type: 'silent'; readonly view: DirectorView }
  | { readonly type: 'event'; readonly event: AgentEvent };

export interface LiveOptions {
  readonly everyMs: number;
  readonly onNews: (news: LiveNews) => void;
}

/** Beyond the interval: an agent that tells nothing for longer is not reached any more. */
const SILENCE_MS = 5_000;
const CONNECT_MS = 8_000;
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
        this.#connection ??= await this.#connect(this.#target.connection, { signal, connectTimeoutMs: CONNECT_MS });
        await this.#listen(this.#connection);
      } catch (error) {
        if (!signal.aborted) await this.#tellSilence(error);
      }
      await pause(this.#retryMs, undefined, { signal }).catch(() => undefined);
      this.#retryMs = Math.min(RETRY_MS.most, this.#retryMs * 2);
    }
  }

  async end(): Promise<void> {
    this.#ended.abort();
    this.#streaming.abort();
    await this.#drop();
  }

  async #drop(): Promise<void> {
    const connection = this.#connection;
    this.#connection = null;
    await connection?.close().catch(() => undefined);
  }

  /** As long as the agent speaks; another pace begins anew. */
  async #listen(connection: Connection): Promise<void> {
    const client = createAgentClient(this.name, dialThrough(connection));
    while (!this.#ended.signal.aborted) {
      this.#streaming = new AbortController();
      const { signal } = this.#streaming;
      const everyMs = this.#everyMs;
      const watchdog = setTimeout(() => this.#streaming.abort(new Error('silence')), everyMs + SILENCE_MS + CONNECT_MS);
      void this.#hearEvents(client, signal);
      try {
        for await (const state of watchState(client, { everyMs, signal })) {
          watchdog.refresh();
          this.#retryMs = RETRY_MS.first;
          this.#options.onNews({ type: 'state', director: this.name, state });
        }
      } finally {
        clearTimeout(watchdog);
        this.#streaming.abort();
      }
      if (everyMs === this.#everyMs) throw new Error(`${this.name}: nothing is heard of its agent any more`);
    }
  }

  /** They come beside the state; when they end, the state's end says why. */
  async #hearEvents(client: ReturnType<typeof createAgentClient>, signal: AbortSignal): Promise<void> {
    try {
      for await (const line of client.stream(`/v1/events?follow&since=${this.#seq}`, { signal })) {
        const event = agentEvent.safeParse(line);
        if (!event.success) continue;
        this.#seq = event.data.seq;
        this.#options.onNews({ type: 'event', event: event.data });
      }
    } catch {
      // told by the state's stream
    }
  }

  /** A connection that still works tells what is there instead of an agent, and also the state of an agent that has no stream yet. */
  async #tellSilence(error: unknown): Promise<void> {
    const failure = { director: this.name, state: null, silence: (error as Error).message };
    const connection = this.#connection;
    if (connection === null) return this.#options.onNews({ type: 'silent', view: failure });
    const one = { target: this.#target, connection, failure: null };
    const [view = failure] = await watch([one]);
    if (one.connection === null) await this.#drop();
    if (view.state === null) this.#options.onNews({ type: 'silent', view });
    else this.#options.onNews({ type: 'state', director: this.name, state: view.state });
  }
}
