/**
 * The TCP connection of a resync. TLS with a key derived from the cluster's peer sync key authenticates both ends, and
 * hides the clients' addresses.
 */
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectTcp, createServer, type Server, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer, type Server as TlsServer } from 'node:tls';
import type * as z from 'zod/mini';
import { type Address, parseAddress } from '../../model/address.ts';
import { PEER_SYNC_PORT } from '../../model/config/peer-sync-settings.ts';
import { findProblem } from '../runtime/json-validator.ts';
import { createLineReader } from '../runtime/line-reader.ts';

/** This cipher suite has no certificates. TLS 1.3 would fall back to them if the key is unknown. */
const TLS_OPTIONS = { ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } as const;
const CONNECT_TIMEOUT_MS = 3_000;
/** Longer than the time for which a large configuration keeps an agent busy. */
export const REPLY_TIMEOUT_MS = 15_000;
const MAX_CONNECTIONS = 64;

/** Carries requests and replies. Each side has at most one unread message. */
export class Channel {
  readonly #socket: Socket;
  #line: string | undefined;
  #error: Error | undefined;
  #wake = (): void => {};

  constructor(socket: Socket) {
    this.#socket = socket;
    const onLine = (line: string): void => {
      if (this.#line !== undefined) this.close('it sent an unexpected message');
      this.#line = line;
      this.#wake();
    };
    socket.setNoDelay(true).setEncoding('utf8');
    socket.on('data', createLineReader({ onLine, onTooLong: () => this.close('its message is too long') }));
    socket.on('error', ({ message }) => this.close(message));
    socket.on('close', () => this.close('it closed the connection'));
  }

  send(message: object): void {
    if (this.#error === undefined) this.#socket.write(`${JSON.stringify(message)}\n`);
  }

  /** @throws Error if the channel is closed, or the message is late or invalid */
  async receive<Message>(schema: z.ZodMiniType<Message>, timeoutMs = REPLY_TIMEOUT_MS): Promise<Message> {
    const timer = setTimeout(() => this.close(`it sent nothing for ${timeoutMs / 1000} s`), timeoutMs);
    while (this.#line === undefined && this.#error === undefined)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    clearTimeout(timer);
    if (this.#error !== undefined) throw this.#error;
    const message = parseJson(this.#line ?? '');
    this.#line = undefined;
    if (findProblem(schema, message, 'message') !== undefined) throw new Error('it sent an invalid message');
    return message as Message;
  }

  close(cause = 'the connection was closed'): void {
    this.#error ??= new Error(cause);
    this.#socket.destroy();
    this.#wake();
  }
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}

/**
 * @param keys - the peer sync keys, which are tried in this order
 * @throws Error that tells the cause and the fix
 */
export async function connectChannel(from: Address, to: Address, keys: readonly Uint8Array[]): Promise<Channel> {
  for (const key of keys) {
    const pskCallback = () => ({ psk: derive(key, 'key'), identity: getIdentity(key) });
    const socket = await connectSocket(from, to);
    const secure = connectTls({ ...TLS_OPTIONS, socket, pskCallback, checkServerIdentity: () => undefined });
    try {
      await once(secure, 'secureConnect', { signal: AbortSignal.timeout(REPLY_TIMEOUT_MS) });
      return new Channel(secure);
    } catch {
      secure.on('error', () => {}).destroy();
    }
  }
  throw new Error(
    `${to} does not accept this director's key on TCP port ${PEER_SYNC_PORT}; run \`lvsctl apply\` to install the same key and topology on all directors`,
  );
}

async function connectSocket(from: Address, to: Address): Promise<Socket> {
  const socket = connectTcp({ host: to, port: PEER_SYNC_PORT, localAddress: from }).on('error', () => {});
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
    return socket;
  } catch (error) {
    socket.destroy();
    const { name, code } = error as NodeJS.ErrnoException;
    throw new Error(
      `cannot connect to TCP port ${PEER_SYNC_PORT} of ${to} (${name === 'AbortError' ? 'no answer' : code}); allow that port between the directors`,
    );
  }
}

export interface ChannelListenerOptions {
  readonly keys: () => readonly Uint8Array[];
  readonly isPeer: (source: Address) => boolean;
  /** Called once the other end has proved that it has a key. */
  readonly onChannel: (channel: Channel, source: Address) => void;
}

export class ChannelListener {
  readonly #options: ChannelListenerOptions;
  #open: { readonly at: Address; readonly server: Server } | undefined;
  /** Created at the first connection from a peer, because it takes memory. */
  #tls: TlsServer | undefined;
  #problem: string | null = null;

  constructor(options: ChannelListenerOptions) {
    this.#options = options;
  }

  get isListening(): boolean {
    return this.#open?.server.listening === true;
  }

  /** Why the port cannot be opened, or null. */
  get problem(): string | null {
    return this.#problem;
  }

  /** Listens on an address, or stops if it is undefined. After a failure, the next call tries again. */
  bind(address: Address | undefined): void {
    if (address === undefined) this.#problem = null;
    if (this.#open?.at === address) return;
    this.#open?.server.close();
    this.#open = undefined;
    if (address === undefined) return;
    const server = createServer({ pauseOnConnect: true }, (socket) => this.#accept(socket));
    server.maxConnections = MAX_CONNECTIONS;
    server.on('error', ({ message }) => {
      if (server.listening || this.#open?.server !== server) return;
      this.#open = undefined;
      this.#problem = message;
    });
    server.listen({ host: address, port: PEER_SYNC_PORT }, () => {
      this.#problem = null;
    });
    this.#open = { at: address, server };
  }

  #accept(socket: Socket): void {
    const source = parseAddress(socket.remoteAddress ?? '');
    socket.on('error', () => {});
    if (source === undefined || !this.#options.isPeer(source)) {
      socket.destroy();
      return;
    }
    this.#tls ??= this.#createTlsServer();
    this.#tls.emit('connection', socket);
  }

  #createTlsServer(): TlsServer {
    const { keys, onChannel } = this.#options;
    const pskCallback = (_socket: unknown, identity: string): Buffer | null => {
      const key = keys().find((candidate) => getIdentity(candidate) === identity);
      return key === undefined ? null : derive(key, 'key');
    };
    const server = createTlsServer({ ...TLS_OPTIONS, pskCallback, handshakeTimeout: REPLY_TIMEOUT_MS }, (socket) => {
      const source = parseAddress(socket.remoteAddress ?? '');
      if (source === undefined) socket.destroy();
      else onChannel(new Channel(socket), source);
    });
    return server.on('tlsClientError', (_error, socket) => socket.destroy());
  }
}

function getIdentity(key: Uint8Array): string {
  return derive(key, 'identity').toString('hex', 0, 16);
}

function derive(key: Uint8Array, purpose: string): Buffer {
  return createHmac('sha256', key).update(`lvs-agent resync ${purpose}`).digest();
}
