/** A keep-alive connection that sends a request at intervals. */
import type { Socket } from 'node:net';
import { nowMs } from './clock.ts';
import { dial, type FailureCause, getFailureCause, type Target } from './connect-to-target.ts';
import { formatRequest, parseResponse } from './http.ts';
import type { ConnectionHandle, LongLivedConnection } from './long-lived-connection-interface.ts';

export interface KeepAlivePlan {
  readonly target: Target;
  /**
   * The delay between a response and the next request. With 0, a request is sent only when the connection opens and
   * when `verify` is called.
   */
  readonly everyMs: number;
  /** How long to wait for a response before the connection counts as broken. */
  readonly patienceMs: number;
}

export class KeepAlive implements ConnectionHandle {
  readonly #plan: KeepAlivePlan;
  readonly #onCut: (held: LongLivedConnection) => void;
  readonly #socket: Socket;
  #held: LongLivedConnection = { kind: 'connection', openedMs: nowMs(), received: 0 };
  #bytes = '';
  #responseTimer: NodeJS.Timeout | undefined;
  #requestTimer: NodeJS.Timeout | undefined;
  #onVerified: (() => void) | undefined;

  /**
   * Creates a keep-alive connection.
   * @param onCut - called if the connection breaks
   */
  constructor(plan: KeepAlivePlan, onCut: (held: LongLivedConnection) => void) {
    this.#plan = plan;
    this.#onCut = onCut;
    this.#socket = dial(plan.target, () => this.#sendRequest());
    this.#startResponseTimer();
    this.#socket.setEncoding('latin1');
    this.#socket.on('error', (error) => this.#markCut(getFailureCause(error)));
    this.#socket.on('close', () => this.#markCut('closed'));
    this.#socket.on('data', (text) => this.#read(String(text)));
  }

  getState(): LongLivedConnection {
    return this.#held;
  }

  verify(): Promise<void> {
    if (this.#held.cut !== undefined) return Promise.resolve();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onVerified = resolve;
    this.#sendRequest();
    return promise;
  }

  close(): void {
    clearTimeout(this.#responseTimer);
    clearTimeout(this.#requestTimer);
    this.#socket.removeAllListeners('close').destroy();
  }

  #sendRequest(): void {
    clearTimeout(this.#requestTimer);
    this.#startResponseTimer();
    this.#socket.write(formatRequest(this.#plan.target.address, this.#plan.target.path, 'keep-alive'));
  }

  #startResponseTimer(): void {
    clearTimeout(this.#responseTimer);
    this.#responseTimer = setTimeout(() => this.#markCut('timeout'), this.#plan.patienceMs);
  }

  #read(text: string): void {
    this.#bytes += text;
    try {
      const response = parseResponse(this.#bytes);
      if (response === undefined) return;
      this.#bytes = this.#bytes.slice(response.length);
      this.#held = { ...this.#held, server: response.body.trim(), received: this.#held.received + 1 };
    } catch (error) {
      this.#markCut(error instanceof Error ? error.message : String(error));
      return;
    }
    clearTimeout(this.#responseTimer);
    this.#onVerified?.();
    if (this.#plan.everyMs > 0) this.#requestTimer = setTimeout(() => this.#sendRequest(), this.#plan.everyMs);
  }

  #markCut(cause: FailureCause): void {
    if (this.#held.cut !== undefined) return;
    this.#held = { ...this.#held, cut: { cause, atMs: nowMs() } };
    this.close();
    this.#onCut(this.#held);
    this.#onVerified?.();
  }
}
