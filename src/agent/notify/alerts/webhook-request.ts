/** Sends one POST request to a webhook, directly or through an HTTP proxy. */
import { once } from 'node:events';
import { type ClientRequest, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { connect as connectTls, type SecureContext } from 'node:tls';
import { getUrlCredentials } from '../../../model/config/webhook-url.ts';
import { RefusalError } from './channel.ts';
import { getRetryAfterMs, type WebhookResponse } from './webhook-response.ts';

export interface WebhookRequest {
  readonly url: URL;
  readonly proxy: URL | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
  readonly signal: AbortSignal;
  readonly trust: () => Promise<SecureContext>;
}

/** The rest of a longer body is not read. */
const MAX_RESPONSE_BYTES = 65_536;

/** @throws RefusalError if no connection can be made, so that the webhook has certainly received nothing */
export async function postToWebhook(options: WebhookRequest): Promise<WebhookResponse> {
  const { url, proxy, body, signal } = options;
  const socket = await connectToWebhook(options).catch((error: Error) => {
    throw error instanceof RefusalError ? error : new RefusalError(describeSocketError(error), 'always');
  });
  // A proxy forwards a plain request that names the whole URL (RFC 9112 section 3.2.2).
  const forwarder = url.protocol === 'http:' ? proxy : null;
  const headers = {
    Host: url.host,
    'User-Agent': 'lvs-agent',
    'Content-Type': 'application/json',
    ...buildBasicAuthentication('Authorization', url),
    ...buildBasicAuthentication('Proxy-Authorization', forwarder),
    ...options.headers,
    'Content-Length': body.length,
  };
  const path = `${forwarder === null ? '' : url.origin}${url.pathname}${url.search}`;
  try {
    const sent = startRequest(socket, 'POST', path, headers, signal).end(body);
    const [response] = await once(sent, 'response', { signal });
    return toResponse(response, await readBody(response));
  } finally {
    socket.destroy();
  }
}

async function connectToWebhook({ url, proxy, headers, signal, trust }: WebhookRequest): Promise<Socket> {
  // As in node:https, a Host header also names the server in the TLS handshake.
  const [, host] = Object.entries(headers).find(([name]) => name.toLowerCase() === 'host') ?? [];
  const named = URL.parse(`https://${host ?? ''}`) ?? url;
  const cas = [url, proxy].some((own) => own?.protocol === 'https:') ? await trust() : undefined;
  if (proxy === null) {
    const socket = await openSocket(url, signal);
    return url.protocol === 'https:' ? startTls(socket, named, signal, cas) : socket;
  }
  const socket = await openSocket(proxy, signal)
    .then((plain) => (proxy.protocol === 'https:' ? startTls(plain, proxy, signal, cas) : plain))
    .catch((error: Error) => {
      throw new Error(`cannot connect to the proxy ${proxy.host}: ${describeSocketError(error)}`);
    });
  if (url.protocol === 'http:') return socket;
  await openTunnel(socket, url, proxy, signal);
  return startTls(socket, named, signal, cas);
}

function openSocket(url: URL, signal: AbortSignal): Promise<Socket> {
  return waitForSocket(connectTcp({ host: getHost(url), port: getPort(url) }), 'connect', signal);
}

function startTls(
  socket: Socket,
  url: URL,
  signal: AbortSignal,
  secureContext: SecureContext | undefined,
): Promise<Socket> {
  const host = getHost(url);
  // The server name must not be an IP address (RFC 6066 section 3).
  const servername = isIP(host) === 0 ? host : '';
  return waitForSocket(connectTls({ socket, host, servername, secureContext }), 'secureConnect', signal);
}

async function waitForSocket(socket: Socket, event: string, signal: AbortSignal): Promise<Socket> {
  // An error while nothing else listens would end the process.
  socket.on('error', () => {});
  try {
    await once(socket, event, { signal });
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** Asks the proxy for a tunnel (RFC 9110 section 9.3.6). The proxy learns only the host and port of the webhook. */
async function openTunnel(socket: Socket, url: URL, proxy: URL, signal: AbortSignal): Promise<void> {
  const authority = `${url.hostname}:${getPort(url)}`;
  const headers = {
    Host: authority,
    Connection: 'keep-alive',
    ...buildBasicAuthentication('Proxy-Authorization', proxy),
  };
  const sent = startRequest(socket, 'CONNECT', authority, headers, signal).end();
  const [message] = await once(sent, 'connect', { signal });
  const response = toResponse(message, '');
  if (response.status >= 200 && response.status < 300) return;
  socket.destroy();
  const problem = `the proxy ${proxy.host} refused the connection with HTTP ${response.status}`;
  throw new RefusalError(problem, 'always', getRetryAfterMs(response, Date.now()));
}

function startRequest(
  socket: Socket,
  method: string,
  path: string,
  headers: OutgoingHttpHeaders,
  signal: AbortSignal,
): ClientRequest {
  return request({ createConnection: () => socket, method, path, headers, signal }).on('error', () => {});
}

function buildBasicAuthentication(header: string, url: URL | null): Record<string, string> {
  const credentials = url === null ? null : getUrlCredentials(url);
  return credentials === null ? {} : { [header]: `Basic ${Buffer.from(credentials).toString('base64')}` };
}

async function readBody(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes >= MAX_RESPONSE_BYTES) break;
    }
  } catch {
    // The server has the alert and has answered, so the status and the part that has arrived decide.
  }
  return Buffer.concat(chunks).subarray(0, MAX_RESPONSE_BYTES).toString().trim();
}

function toResponse({ statusCode = 0, headers }: IncomingMessage, body: string): WebhookResponse {
  return { status: statusCode, body, retryAfter: headers['retry-after'], date: headers.date };
}

/** For a name with several addresses, Node.js throws an error that has no message of its own. */
function describeSocketError(error: Error): string {
  return error instanceof AggregateError ? error.errors.map(describeSocketError).join(', ') : error.message;
}

function getHost({ hostname }: URL): string {
  return hostname.replace(/^\[(.*)\]$/, '$1');
}

function getPort({ port, protocol }: URL): number {
  if (port !== '') return Number(port);
  return protocol === 'https:' ? 443 : 80;
}
