/**
 * The TCP connection of a resync. TLS with a key derived from the cluster's peer sync key authenticates both ends, and
 * hides the clients' addresses.
 */

import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectTcp, createServer, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls, createServer as createTlsServer, type Server as TlsServer } from 'node:tls';
import { type Address, parseAddress } from '../../model/address.ts';
import { PEER_SYNC_PORT } from '../../model/config/peer-sync-settings.ts';
import { REPLY_TIMEOUT_MS } from './channel.ts';

/** This cipher suite has no certificates. TLS 1.3 would fall back to them if the key is unknown. */
const TLS_OPTIONS = { ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } as const;
const CONNECT_TIMEOUT_MS = 3_000;
const MAX_CONNECTIONS = 64;

export interface ResyncTransport {
  readonly connect: typeof connectStream;
  readonly createListener: (options: StreamListenerOptions) => Pick<StreamListener, 'bind' | 'isListening' | 'problem'>;
}

export const tlsTransport: ResyncTransport = {
  connect: connectStream,
  createListener: (options) => new StreamListener(options),
};

/**
 * @param keys - the peer sync keys, which are tried in this order
 * @throws Error that tells the cause and the fix
 */
async function connectStream(from: Address, to: Address, keys: readonly Uint8Array[]): Promise<Duplex> {
  for (const key of keys) {
    const pskCallback = () => ({ psk: derive(key, 'key'), identity: getIdentity(key) });
    const socket = await connectSocket(from, to);
    const secure = connectTls({ ...TLS_OPTIONS, socket, pskCallback, checkServerIdentity: () => undefined });
    try {
      await once(secure, 'secureConnect', { signal: AbortSignal.timeout(REPLY_TIMEOUT_MS) });
      return secure.setNoDelay(true);
    } catch (error) {
      secure.on('error', () => {}).destroy();
      const problem = findHandshakeProblem(error as NodeJS.ErrnoException);
      if (problem !== undefined)
        throw new Error(`the TLS handshake with TCP port ${PEER_SYNC_PORT} of ${to} ${problem}`);
    }
  }
  throw new Error(
    `${to} does not accept this director's key on TCP port ${PEER_SYNC_PORT}; run \`lvsctl apply\` to install the same key and topology on all directors`,
  );
}

/** Returns undefined if the peer has rejected the key, which it does with a TLS alert. */
function findHandshakeProblem({ name, code = '', message }: NodeJS.ErrnoException): string | undefined {
  if (name === 'AbortError')
    return `got no answer for ${REPLY_TIMEOUT_MS / 1000} s; check the load of that director, and the MTU of the network`;
  if (code === 'ECONNRESET' || code === 'EPIPE')
    return 'was cut off; run `lvsctl apply` if that director does not have this one in its topology';
  return code.includes('_ALERT_')
    ? undefined
    : `failed (${code || message}); check that no other program uses that port`;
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

interface StreamListenerOptions {
  readonly keys: () => readonly Uint8Array[];
  readonly isPeer: (source: Address) => boolean;
  /** Called once the other end has proved that it has a key. */
  readonly onStream: (stream: Duplex, source: Address) => void;
}

class StreamListener {
  readonly #options: StreamListenerOptions;
  #open: { readonly at: Address; readonly server: Server } | undefined;
  /** Created at the first connection from a peer, because it takes memory. */
  #tls: TlsServer | undefined;
  #problem: string | null = null;

  constructor(options: StreamListenerOptions) {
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
    const { keys, onStream } = this.#options;
    const pskCallback = (_socket: unknown, identity: string): Buffer | null => {
      const key = keys().find((candidate) => getIdentity(candidate) === identity);
      return key === undefined ? null : derive(key, 'key');
    };
    const server = createTlsServer({ ...TLS_OPTIONS, pskCallback, handshakeTimeout: REPLY_TIMEOUT_MS }, (socket) => {
      const source = parseAddress(socket.remoteAddress ?? '');
      if (source === undefined) socket.destroy();
      else onStream(socket.setNoDelay(true), source);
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
