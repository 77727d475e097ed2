/**
 * Sends sync messages to this host's own IPVS sync daemon, which is the only way to add or change a connection entry.
 * The multicast TTL is 0, so the messages never leave this host. They do pass its firewall. With the TTL of connection
 * sync, the same code reaches the daemons of the other directors.
 */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { type Address, getFamily } from '../../model/address.ts';

export interface SyncEndpoint {
  readonly device: string;
  /** This director's address on that interface. Absent if the topology has none. */
  readonly address?: Address;
  readonly id: number;
  readonly group: Address;
  readonly port: number;
  /** The TTL of messages to the other directors. */
  readonly ttl: number;
}

/** Loads many entries, and notices if some do not arrive. Its methods throw an Error that tells the cause and the fix. */
export interface SyncLoader {
  /** Resolves when the messages have passed the firewall. Send at most 50 at a time. */
  load(messages: readonly Uint8Array[]): Promise<void>;
  /** Waits until the daemon has read all messages, and checks that it has lost none. */
  confirm(): Promise<void>;
  close(): void;
}

/**
 * @param onMessage - gets the messages that the daemon receives from other directors
 * @throws Error
 */
export type OpenSyncLoader = (endpoint: SyncEndpoint, onMessage: (message: Uint8Array) => void) => Promise<SyncLoader>;

/**
 * The number of sync messages to send at once. The bursts are small because the sync daemon is an ordinary kernel
 * thread, and messages that overflow its socket buffer (208 KiB by default) are lost.
 */
const BURST_SIZE = 16;
const BURST_PAUSE_MS = 4;
const ECHO_TIMEOUT_MS = 500;
const SEND_ATTEMPTS = 4;
const QUEUE_POLLS = 200;
const QUEUE_POLL_MS = 10;
/** The kernel grants at most net.core.rmem_max. */
const LISTENER_BUFFER_BYTES = 4_194_304;

/** @throws Error */
export function sendToLocalDaemon(messages: readonly Uint8Array[], endpoint: SyncEndpoint): Promise<void> {
  return sendToPeers(messages, { ...endpoint, ttl: 0 });
}

/** @throws Error */
export async function sendToPeers(messages: readonly Uint8Array[], endpoint: SyncEndpoint): Promise<void> {
  const sender = await openSender(endpoint);
  try {
    for (let sent = 0; sent < messages.length; sent += BURST_SIZE) {
      if (sent > 0) await pause(BURST_PAUSE_MS);
      await sendAll(sender, messages.slice(sent, sent + BURST_SIZE), endpoint);
    }
  } finally {
    sender.close();
  }
}

/** A second socket on the daemon's port gets a copy of each message that the daemon gets. */
export const openSystemSyncLoader: OpenSyncLoader = async (endpoint, onMessage) => {
  const { device, group, port } = endpoint;
  const daemon = listSockets(endpoint);
  if (daemon.size === 0) throw new Error('the sync daemon of this director is not running; see `lvsctl events`');
  const address = getFamily(group) === 4 ? group : `${group}%${device}`;
  const listener = await bindSocket(
    group,
    { address, port },
    { reuseAddr: true, recvBufferSize: LISTENER_BUFFER_BYTES },
  );
  const sender = await openSender({ ...endpoint, ttl: 0 }).catch((error: unknown) => {
    listener.close();
    throw error;
  });
  const ownPort = sender.address().port;
  let unconfirmed: readonly Uint8Array[] = [];
  let onConfirmed = (): void => {};
  listener.on('message', (message, source) => {
    const rest = source.port === ownPort ? unconfirmed.filter((own) => !message.equals(own)) : unconfirmed;
    if (rest.length === unconfirmed.length) onMessage(message);
    unconfirmed = rest;
    if (rest.length === 0) onConfirmed();
  });
  return {
    async load(messages) {
      unconfirmed = messages;
      for (let attempt = 0; attempt < SEND_ATTEMPTS && unconfirmed.length > 0; attempt++) {
        const { promise, resolve } = Promise.withResolvers<void>();
        onConfirmed = resolve;
        await sendAll(sender, unconfirmed, endpoint);
        const timer = setTimeout(resolve, ECHO_TIMEOUT_MS);
        await promise;
        clearTimeout(timer);
      }
      if (unconfirmed.length > 0)
        throw new Error(
          `its entries do not reach this director's sync daemon; in the firewall, allow UDP port ${port} to ${group} on ${device} from this director's own address too`,
        );
    },
    confirm: () => confirmDelivery(endpoint, daemon),
    close() {
      listener.close();
      sender.close();
    },
  };
};

async function confirmDelivery(endpoint: SyncEndpoint, daemon: ReadonlyMap<string, SocketState>): Promise<void> {
  // On a busy director the queue may never be empty, but it then turns over many times during this wait.
  for (let poll = 0; poll < QUEUE_POLLS; poll++) {
    const sockets = listSockets(endpoint);
    if ([...daemon].some(([inode, { drops }]) => sockets.get(inode)?.drops !== drops))
      throw new Error('the sync daemon of this director was restarted or has dropped messages; see `lvsctl doctor`');
    if ([...daemon.keys()].every((inode) => sockets.get(inode)?.isEmpty)) return;
    await pause(QUEUE_POLL_MS);
  }
}

interface SocketState {
  readonly isEmpty: boolean;
  readonly drops: string;
}

/** Lists the sockets on the sync port, by inode (proc_net(5)). */
function listSockets({ group, port }: SyncEndpoint): Map<string, SocketState> {
  const lines = readFileSync(getFamily(group) === 4 ? '/proc/net/udp' : '/proc/net/udp6', 'latin1').split('\n');
  const sockets = new Map<string, SocketState>();
  for (const line of lines) {
    const [, local = '', , , queues = '', , , , , inode = '', , , drops = ''] = line.trim().split(/ +/);
    if (Number.parseInt(local.split(':')[1] ?? '', 16) === port)
      sockets.set(inode, { isEmpty: queues.endsWith(':00000000'), drops });
  }
  return sockets;
}

async function openSender({ device, address, group, ttl }: SyncEndpoint): Promise<Socket> {
  const isIpv4 = getFamily(group) === 4;
  const source = isIpv4 ? (address ?? findIpv4Address(device)) : undefined;
  const socket = await bindSocket(group, { ...(source && { address: source }), port: 0 });
  try {
    socket.setMulticastInterface(source ?? `::%${device}`);
    socket.setMulticastTTL(ttl);
    socket.setMulticastLoopback(ttl === 0);
    return socket;
  } catch (error) {
    socket.close();
    throw error;
  }
}

function findIpv4Address(device: string): string {
  const found = networkInterfaces()[device]?.find(({ family }) => family === 'IPv4');
  if (found === undefined) throw new Error(`the sync interface ${device} is down or has no IPv4 address`);
  return found.address;
}

async function bindSocket(
  group: Address,
  at: { readonly address?: string; readonly port: number },
  options: { readonly reuseAddr?: true; readonly recvBufferSize?: number } = {},
): Promise<Socket> {
  // A later error shows as a failed send or a missing copy.
  const socket = createSocket({ type: getFamily(group) === 4 ? 'udp4' : 'udp6', ...options }).on('error', () => {});
  try {
    await once(socket.bind(at), 'listening');
    return socket;
  } catch (error) {
    socket.close();
    throw error;
  }
}

async function sendAll(socket: Socket, messages: readonly Uint8Array[], { group, port }: SyncEndpoint): Promise<void> {
  const send = (message: Uint8Array) =>
    new Promise<void>((resolve, reject) => {
      socket.send(message, port, group, (error) => (error === null ? resolve() : reject(error)));
    });
  await Promise.all(messages.map(send));
}
