/**
 * Talks HTTP/1.1 to an agent, with one SSH channel for each request. It is for streams and long requests, which would
 * block the shell that director-agent.ts uses. Every method can throw HostError or an SSH transport error.
 */

import { type IncomingMessage, request } from 'node:http';
import type { Duplex } from 'node:stream';
import { INPUT_LIMITS } from '../../../model/input-limits.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { type AgentEvent, agentEvent } from '../../../model/status/event.ts';
import { applyStreamLine } from '../../../model/status/state-stream.ts';
import { getSystem } from '../../system.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { HostError } from '../host-failure.ts';
import { invalidResponse, noResponse, rejection, toAgentFailure } from './agent-failure.ts';
import { splitLines } from './ndjson.ts';

/** This program connects its stdin and stdout to the socket. It is C, because Node needs a second on a small host. */
const BRIDGE = ['/opt/lvs-agent/current/stdio', '/run/lvs-agent/control.sock'];
const TIMEOUT_MS = 15_000;

export class AgentClient {
  readonly director: string;
  readonly #connection: Pick<Connection, 'open'>;

  constructor(director: string, connection: Pick<Connection, 'open'>) {
    this.director = director;
    this.#connection = connection;
  }

  /** An HTTP error status is returned, not thrown. The timeout includes the body of the response. */
  async request(
    method: 'GET' | 'PUT' | 'POST',
    path: string,
    body?: unknown,
    options: { signal?: AbortSignal; timeoutMs?: number } = {},
  ): Promise<{ status: number; json: unknown }> {
    const { signal, timeoutMs = TIMEOUT_MS } = options;
    const limit = getSystem().abortAfter(timeoutMs);
    try {
      const response = await this.#open(method, path, body, signal ? AbortSignal.any([signal, limit]) : limit);
      return { status: response.statusCode ?? 0, json: await this.#readJson(response) };
    } catch (error) {
      signal?.throwIfAborted();
      throw limit.aborted ? noResponse(this.director, timeoutMs) : toAgentFailure(this.director, error);
    }
  }

  /** Yields each line of an NDJSON response, until it ends or the signal aborts. */
  async *stream(path: string, signal: AbortSignal): AsyncGenerator<unknown> {
    // Only the start of the response has a time limit, because a stream may be quiet for a long time.
    const late = new AbortController();
    const cancelTimer = getSystem().setTimer(TIMEOUT_MS, () => late.abort());
    let response: IncomingMessage | undefined;
    try {
      response = await this.#open('GET', path, undefined, AbortSignal.any([signal, late.signal])).finally(cancelTimer);
      if (response.statusCode !== 200)
        throw rejection(this.director, response.statusCode ?? 0, await this.#readJson(response));
      for await (const line of splitLines(response)) yield this.#parse(line);
    } catch (error) {
      if (!signal.aborted)
        throw late.signal.aborted ? noResponse(this.director, TIMEOUT_MS) : toAgentFailure(this.director, error);
    } finally {
      response?.destroy();
    }
  }

  /**
   * Skips what it cannot read, because a newer agent may send unknown events.
   * @param followAfter - the last event that the caller has; without it, the stream ends after the stored events
   */
  async *events(signal: AbortSignal, followAfter?: number, onLine?: () => void): AsyncGenerator<AgentEvent> {
    const query = followAfter === undefined ? '' : `?follow&since=${followAfter}`;
    for await (const line of this.stream(`/v1/events${query}`, signal)) {
      onLine?.();
      const event = agentEvent.safeParse(line);
      if (event.success) yield event.data;
    }
  }

  async storedEvents(timeoutMs: number): Promise<AgentEvent[]> {
    const [events, limit]: [AgentEvent[], AbortSignal] = [[], getSystem().abortAfter(timeoutMs)];
    for await (const event of this.events(limit)) events.push(event);
    if (limit.aborted) throw noResponse(this.director, timeoutMs);
    return events;
  }

  /** The parts that did not change are the same objects as in the previous state. `everyMs` is 250 to 60000. */
  async *states(everyMs: number, signal: AbortSignal): AsyncGenerator<AgentState> {
    let state: AgentState | null = null;
    for await (const line of this.stream(`/v1/state/stream?every=${everyMs}`, signal)) {
      state = applyStreamLine(state, line);
      yield state;
    }
  }

  async #open(method: string, path: string, body: unknown, signal: AbortSignal): Promise<IncomingMessage> {
    const stream: Duplex = await this.#connection.open(BRIDGE, { signal });
    const payload = body === undefined ? undefined : Buffer.from(JSON.stringify(body));
    const headers = {
      host: 'lvs-agent',
      ...(payload && { 'content-type': 'application/json', 'content-length': payload.length }),
    };
    // The stream may fail before node:http listens. Its error says more than "socket hang up".
    stream.on('error', () => {});
    return new Promise((resolve, reject) => {
      request({ createConnection: () => stream, method, path, signal, headers }, (response) => {
        resolve(response.once('close', () => stream.destroy()));
      })
        .on('error', (error) => {
          reject(stream.errored ?? error);
          stream.destroy();
        })
        .end(payload);
    });
  }

  async #readJson(response: IncomingMessage): Promise<unknown> {
    const chunks: Buffer[] = [];
    let bytes = 0;
    try {
      for await (const chunk of response) {
        bytes += chunk.length;
        if (bytes > INPUT_LIMITS.hostOutputBytes)
          throw new HostError(
            this.director,
            `the agent's response is larger than ${INPUT_LIMITS.hostOutputBytes} bytes`,
          );
        chunks.push(chunk);
      }
    } catch (error) {
      throw error instanceof HostError ? error : (response.socket?.errored ?? error);
    }
    return bytes === 0 ? undefined : this.#parse(Buffer.concat(chunks).toString());
  }

  #parse(text: string): unknown {
    try {
      return JSON.parse(text);
    } catch {
      throw invalidResponse(this.director, 'not valid JSON');
    }
  }
}
