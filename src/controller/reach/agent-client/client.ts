/** HTTP/1.1 client for one agent. Requests travel over a stream that is connected to the agent's control socket. */

import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { INPUT_LIMITS } from '../../../model/input-limits.ts';
import { type AgentState, agentState } from '../../../model/status/agent-state.ts';
import { getSystem } from '../../system.ts';
import { AgentFailure, type AgentFailureReason } from './agent-failure.ts';
import { readBody, sendRequest, toAgentFailure } from './http-request.ts';
import { splitLines } from './ndjson.ts';

export interface RequestOptions {
  readonly signal?: AbortSignal;
  /** Timeout for the whole request, including the response body. @default 15000 */
  readonly timeoutMs?: number;
}

export interface AgentResponse {
  readonly status: number;
  /** The response body, parsed as JSON. Undefined if the body was empty. */
  readonly json: unknown;
}

export interface AgentClient {
  /** The director's name, used in error messages. */
  readonly director: string;
  /**
   * Sends one request. An HTTP error status is returned, not thrown.
   * @throws AgentFailure if no well-formed response arrives
   */
  request(
    method: 'GET' | 'PUT' | 'POST' | 'DELETE',
    path: string,
    body?: unknown,
    options?: RequestOptions,
  ): Promise<AgentResponse>;
  /**
   * Fetches and validates the agent's state.
   * @throws AgentFailure if the request fails, the status is not 200, or validation fails
   */
  state(options?: RequestOptions): Promise<AgentState>;
  /**
   * Requests an NDJSON stream and yields each parsed line, until the response ends or the signal aborts.
   * @throws AgentFailure
   */
  stream(path: string, options?: { readonly signal?: AbortSignal }): AsyncGenerator<unknown, void, undefined>;
}

/** Opens a stream to the agent's control socket. Called once per request. */
export type Dial = (options: { readonly signal?: AbortSignal }) => Promise<Duplex>;

/** The part of an SSH connection that this client needs. */
interface StreamOpener {
  open(argv: readonly string[], options?: { readonly signal?: AbortSignal }): Promise<Duplex>;
}

/**
 * The command line of a small C program on the director that connects its stdin and stdout to the agent's control
 * socket. C is used because starting Node would take a second on a small host.
 */
const STDIO_BRIDGE_ARGV = ['/opt/lvs-agent/current/stdio', '/run/lvs-agent/control.sock'];

export function createDialer(connection: StreamOpener): Dial {
  return (options) => connection.open(STDIO_BRIDGE_ARGV, options);
}

const REQUEST_TIMEOUT_MS = 15_000;
const MAX_RESPONSE_BYTES = INPUT_LIMITS.hostOutputBytes;

export function createAgentClient(director: string, dial: Dial): AgentClient {
  const open = async (method: string, path: string, body: unknown, signal: AbortSignal): Promise<IncomingMessage> => {
    const stream = await dial({ signal }).catch((error: unknown) => {
      throw toAgentFailure(director, error);
    });
    return sendRequest({ director, stream, method, path, body, signal });
  };
  const client: AgentClient = {
    director,
    async request(method, path, body, { signal, timeoutMs = REQUEST_TIMEOUT_MS } = {}) {
      const timeoutSignal = getSystem().abortAfter(timeoutMs);
      const combinedSignal = signal ? AbortSignal.any([signal, timeoutSignal]) : timeoutSignal;
      try {
        const response = await open(method, path, body, combinedSignal);
        const bytes = await readBody(director, response, MAX_RESPONSE_BYTES);
        return { status: response.statusCode ?? 0, json: parseJsonBody(director, bytes) };
      } catch (error) {
        if (!combinedSignal.aborted) throw error;
        const why: AgentFailureReason = signal?.aborted ? { kind: 'aborted' } : { kind: 'timeout', afterMs: timeoutMs };
        throw new AgentFailure(director, why, { cause: error });
      }
    },
    async state(options) {
      const response = await client.request('GET', '/v1/state', undefined, options);
      if (response.status !== 200)
        throw new AgentFailure(director, { kind: 'refused', ...parseErrorResponse(response) });
      const state = agentState.safeParse(response.json);
      if (state.success) return state.data;
      const [issue] = state.error.issues;
      const why = issue ? `${issue.path.join('.')}: ${issue.message}` : 'not an agent state';
      throw new AgentFailure(director, { kind: 'malformed', why });
    },
    async *stream(path, { signal = new AbortController().signal } = {}) {
      // Only the start of the response has a time limit, because a stream may be quiet for a long time.
      const late = new AbortController();
      const cancelTimer = getSystem().setTimer(REQUEST_TIMEOUT_MS, () => late.abort());
      const response = await open('GET', path, undefined, AbortSignal.any([signal, late.signal]))
        .catch((error: unknown) => {
          throw late.signal.aborted
            ? new AgentFailure(director, { kind: 'timeout', afterMs: REQUEST_TIMEOUT_MS })
            : error;
        })
        .finally(cancelTimer);
      if (response.statusCode !== 200) {
        const bytes = await readBody(director, response, MAX_RESPONSE_BYTES);
        const result = { status: response.statusCode ?? 0, json: parseJsonBody(director, bytes) };
        throw new AgentFailure(director, { kind: 'refused', ...parseErrorResponse(result) });
      }
      try {
        for await (const line of splitLines(response)) yield parseJsonBody(director, Buffer.from(line));
      } catch (error) {
        if (signal.aborted) return;
        throw toAgentFailure(director, error);
      } finally {
        response.destroy();
      }
    },
  };
  return client;
}

/** Extracts the status and the message from an error response of the form `{"error": "…"}`. */
export function parseErrorResponse({ status, json }: AgentResponse): { readonly status: number; readonly why: string } {
  const why =
    typeof json === 'object' && json !== null && 'error' in json && typeof json.error === 'string' ? json.error : '';
  return { status, why };
}

function parseJsonBody(director: string, bytes: Buffer): unknown {
  if (bytes.length === 0) return undefined;
  try {
    return JSON.parse(bytes.toString('utf8'));
  } catch (error) {
    throw new AgentFailure(director, { kind: 'malformed', why: 'not valid JSON' }, { cause: error });
  }
}
