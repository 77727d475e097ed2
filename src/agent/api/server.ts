/**
 * The agent's API server: HTTP/1.1 and JSON over a Unix socket that only root can open. Every error has a JSON body,
 * even for malformed requests.
 */

import { rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { HttpError } from '../runtime/http-error.ts';
import { ValidationError } from '../runtime/json-validator.ts';
import type { Supervisor } from '../supervisor/supervisor.ts';
import { MAX_BODY_BYTES, routeRequest } from './routes.ts';

/**
 * The maximum number of simultaneous API connections, which limits memory use. The value is small because operators and
 * exporters need only a few connections.
 */
const MAX_CONNECTIONS = 64;
/** A stream client is disconnected when it has more unread bytes than this. */
const MAX_UNREAD_BYTES = 4_194_304;

export interface ControlSocket {
  close(): Promise<void>;
}

export function createControlServer(agent: Supervisor): Server {
  const server = createServer(
    { requestTimeout: 60_000, headersTimeout: 10_000, keepAlive: false },
    (request, response) => {
      handleRequest(agent, request, response).catch((error: unknown) => sendError(agent, response, error));
    },
  );
  server.maxConnections = MAX_CONNECTIONS;
  // Allow half-open connections. Requests over SSH arrive through the proxy command `lvs-agent stdio`, which closes its
  // sending side after the request and then waits for the response.
  Object.assign(server, { httpAllowHalfOpen: true });
  server.on('clientError', (error, socket) => {
    const { body } = new HttpError('malformed_request', error.message);
    if (socket.writable) socket.end(`HTTP/1.1 400 Bad Request\r\n${ERROR_HEADERS}\r\n${JSON.stringify(body)}\n`);
    else socket.destroy();
  });
  return server;
}

/**
 * Starts the API server on the Unix socket at `path`.
 * @throws if the socket cannot be created
 */
export async function startControlServer(path: string, agent: Supervisor): Promise<ControlSocket> {
  const server = createControlServer(agent);
  rmSync(path, { force: true });
  await listenPrivately(server, path);
  return {
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

const ERROR_HEADERS = 'Content-Type: application/json\r\nConnection: close\r\n';

/**
 * Creates the socket with mode 0600 from the start, by changing the umask around listen(). This works because bind(2)
 * takes the mode from the umask and runs synchronously inside listen().
 */
function listenPrivately(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    const umask = process.umask(0o177);
    try {
      server.listen(path, () => resolve());
    } finally {
      process.umask(umask);
    }
  });
}

async function handleRequest(agent: Supervisor, request: IncomingMessage, response: ServerResponse): Promise<void> {
  response.setHeader('Connection', 'close');
  const url = new URL(request.url ?? '/', 'http://agent');
  const body = await readBody(request);
  const result = await routeRequest(agent, { method: request.method ?? '', url, body });
  if ('stream' in result) {
    response.writeHead(200, { 'Content-Type': 'application/x-ndjson' });
    response.flushHeaders();
    const stop = result.stream(
      (line) => writeLine(response, line),
      () => response.end(),
      () => response.writableLength > 0,
    );
    response.once('close', stop);
    return;
  }
  if ('text' in result) sendText(response, 200, result.text, result.type);
  else sendJson(response, 200, result.json);
}

/**
 * Writes one line of a streamed response. A client with too much unread data is disconnected instead, so that the
 * buffer cannot grow without limit. The limit is checked before the write, so a single line may be larger than the
 * limit.
 */
function writeLine(response: ServerResponse, line: unknown): void {
  if (response.writableLength > MAX_UNREAD_BYTES) response.destroy();
  else response.write(`${JSON.stringify(line)}\n`);
}

/**
 * Reads the request body and parses it as JSON.
 * @throws HttpError if the body is too large for the method or is not valid JSON
 */
async function readBody(request: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  let length = 0;
  const limit = request.method === 'PUT' ? MAX_BODY_BYTES.put : MAX_BODY_BYTES.post;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > limit) throw new HttpError('body_too_large', `the request body is larger than ${limit} bytes`);
    chunks.push(chunk);
  }
  if (length === 0) return undefined;
  try {
    return JSON.parse(Buffer.concat(chunks).toString('utf8'));
  } catch (error) {
    throw new HttpError('invalid_json', `the request body is not valid JSON: ${(error as Error).message}`);
  }
}

function sendError(agent: Supervisor, response: ServerResponse, error: unknown): void {
  const { status, code, message, body } = toHttpError(error);
  if (code === 'internal_error')
    agent.system.journal.log('error', 'agent.request_failed', `an API request failed: ${message}`);
  sendJson(response, status, body);
}

export function toHttpError(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof ValidationError) return new HttpError('invalid_request', error.message);
  return new HttpError('internal_error', error instanceof Error ? error.message : String(error));
}

function sendJson(response: ServerResponse, status: number, json: unknown): void {
  sendText(response, status, `${JSON.stringify(json)}\n`, 'application/json');
}

function sendText(response: ServerResponse, status: number, text: string, type: string): void {
  if (response.headersSent || response.destroyed) return;
  const body = Buffer.from(text);
  const headers = { 'Content-Type': type, 'Content-Length': body.length, Connection: 'close' };
  response.writeHead(status, headers).end(body);
}
