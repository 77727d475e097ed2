/**
 * Sends one HTTP/1.1 request over a dedicated stream. node:http limits the header size; this file limits the body size.
 */
import { type IncomingMessage, request } from 'node:http';
import type { Duplex } from 'node:stream';
import { AgentFailure } from './agent-failure.ts';

export interface HttpRequest {
  readonly director: string;
  readonly stream: Duplex;
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  readonly signal: AbortSignal;
}

/**
 * Sends an HTTP request over the given stream. The promise resolves when the response headers arrive, and the caller
 * then reads the body. The stream is destroyed when the response ends.
 */
export function sendRequest({ director, stream, method, path, body, signal }: HttpRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const payload = body === undefined ? undefined : Buffer.from(JSON.stringify(body));
    const message = request({
      // Use the given stream directly instead of an http.Agent, because each stream carries only one request
      // (`Connection: close`).
      createConnection: () => stream,
      method,
      path,
      signal,
      headers: {
        host: 'lvs-agent',
        ...(payload && { 'content-type': 'application/json', 'content-length': payload.length }),
      },
    });
    message.once('response', (response) => {
      response.once('close', () => stream.destroy());
      resolve(response);
    });
    // Add an empty error listener, because the stream may fail before node:http attaches its own listener. The code
    // below reports the stream's error, which is more specific than the "socket hang up" error from node:http.
    stream.on('error', () => {});
    message.on('error', (error) => {
      const cause = stream.errored ?? error;
      stream.destroy();
      reject(toAgentFailure(director, cause));
    });
    message.end(payload);
  });
}

/**
 * Reads the whole response body.
 * @throws AgentFailure if the body exceeds the limit or is truncated
 */
export async function readBody(director: string, response: IncomingMessage, limitBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response) {
      bytes += chunk.length;
      if (bytes > limitBytes) throw new AgentFailure(director, { kind: 'too-large', limitBytes });
      chunks.push(chunk);
    }
  } catch (error) {
    throw toAgentFailure(director, error instanceof AgentFailure ? error : (response.socket?.errored ?? error));
  }
  return Buffer.concat(chunks);
}

/**
 * Converts a transport error to an AgentFailure. The failure includes any stderr output of `stdio`, the program on the
 * director that connects to the agent's control socket.
 */
export function toAgentFailure(director: string, error: unknown): Error {
  if (!(error instanceof Error)) return new AgentFailure(director, { kind: 'malformed', why: String(error) });
  // Errors that already describe the failure, such as aborts and SSH connection errors, are returned unchanged. All
  // other errors are converted to an AgentFailure below.
  if (error instanceof AgentFailure || error.name === 'AbortError') return error;
  const stderr = findBridgeStderr(error);
  if (stderr === undefined) {
    const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
    if ('hints' in error) return error;
    const why = code === 'ECONNRESET' ? 'the connection closed before the response was complete' : error.message;
    return new AgentFailure(director, { kind: 'malformed', why }, { cause: error });
  }
  const isNotInstalled = /(stdio|lvs-agent).*(not found|no such file)/i.test(stderr) && !/stdio: connect/.test(stderr);
  const reason = isNotInstalled
    ? ({ kind: 'not-installed' } as const)
    : ({ kind: 'not-running', why: stderr } as const);
  return new AgentFailure(director, reason, { cause: error });
}

/**
 * Returns the stderr output of the `stdio` helper program if the error reports that this program exited, otherwise
 * undefined. The helper runs on the director and connects the SSH channel to the agent's control socket.
 */
function findBridgeStderr(error: Error): string | undefined {
  if (!('facts' in error) || typeof error.facts !== 'object' || error.facts === null) return undefined;
  const reason = 'reason' in error.facts ? error.facts.reason : undefined;
  if (typeof reason !== 'object' || reason === null || !('kind' in reason) || reason.kind !== 'shell-ended')
    return undefined;
  return 'stderr' in reason && typeof reason.stderr === 'string' ? reason.stderr : '';
}
