/**
 * Encodes and decodes IPVS connection sync messages. The format is version 1 (struct ip_vs_sync_mesg and
 * ip_vs_sync_v4/v6 in net/netfilter/ipvs/ip_vs_sync.c). Addresses are in the notation of /proc/net/ip_vs_conn.
 *
 * ```
 *  0 | id | size (16) | connections | 1 | 0 (16)
 *  type | protocol | size (16) | flags (32) | state (16) | ports: client, virtual, destination (16 each) |
 *  mark (32) | timeout in seconds (32) | addresses: client, virtual, destination | options
 * ```
 */
import { PROTOCOL_NUMBERS } from '../../model/address.ts';
import { type ConnectionEntry, type ConnectionId, toKernelAddress } from '../../model/ipvs-connection.ts';
import { Reader, Writer } from './byte-cursor.ts';

export type SyncedConnection = Omit<ConnectionEntry, 'protocol' | 'state' | 'isSynced' | 'expiresInSeconds'> & {
  /** TCP by default. */
  readonly protocol?: string;
};

export interface SyncEntry extends ConnectionId {
  readonly destination: string;
  readonly destinationPort: number;
  readonly flags: number;
  readonly state: number;
  /** The firewall mark of the service, or 0. */
  readonly mark: number;
  /** 0 selects the default timeout of the state. */
  readonly timeoutSeconds: number;
}

/** IP_VS_CONN_F_* in linux/ip_vs.h. A forwarding method without replies has IP_VS_CONN_F_NOOUTPUT too. */
export const SYNC_FLAGS = {
  nat: 0,
  tun: 0x82,
  dr: 0x83,
  inactive: 0x100,
  noClientPort: 0x800,
  template: 0x1000,
} as const;
/** The states of an open connection: IP_VS_TCP_S_ESTABLISHED, IP_VS_UDP_S_NORMAL and IP_VS_SCTP_S_ESTABLISHED. */
export const OPEN_STATES: ReadonlyMap<string, number> = new Map([
  ['tcp', 1],
  ['udp', 0],
  ['sctp', 8],
]);

const VERSION = 1;
const HEADER_LENGTH = 8;
/** `nowhere` is an address that no host has: 240.0.0.1 (RFC 1112), and 100::1 (RFC 6666). */
const IPV4 = { type: 0, size: 36, addressLength: 8, nowhere: 'F0000001' } as const;
const IPV6 = { type: 1, size: 72, addressLength: 39, nowhere: `0100:${'0000:'.repeat(6)}0001` } as const;
const PROTOCOLS: Readonly<Record<string, number>> = { ip: 0, ...PROTOCOL_NUMBERS };
const PROTOCOL_NAMES = new Map(Object.entries(PROTOCOLS).map(([name, number]) => [number, name]));
/** The IPVS state of a closed TCP connection (IP_VS_TCP_S_CLOSE). */
const CLOSED = 6;
/**
 * The maximum size of a sync message. Every receiving sync daemon accepts this size, even if its `maxlen` option is
 * lower (see min_mtu in the kernel function start_sync_thread).
 */
const MAX_MESSAGE_BYTES = 1024;

/** Encodes sync messages that make the kernel expire these connections after one second, the shortest timeout. */
export function encodeExpiryMessages(syncId: number, connections: readonly SyncedConnection[]): Uint8Array[] {
  // With the flag `inactive`, the kernel ignores an entry if it has since chosen another realserver for the connection.
  const closed = { flags: SYNC_FLAGS.dr | SYNC_FLAGS.inactive, mark: 0 };
  const entries = connections.map(({ protocol = 'tcp', ...connection }) => ({
    ...connection,
    ...closed,
    protocol,
    state: protocol === 'tcp' ? CLOSED : 0,
    client: toKernelAddress(connection.client),
    virtual: toKernelAddress(connection.virtual),
    destination: toKernelAddress(connection.destination),
    timeoutSeconds: 1,
  }));
  return encodeSyncMessages(syncId, entries);
}

/**
 * Returns an entry that takes the place of a connection's entry at once, even while packets arrive. The kernel deletes
 * an entry when an active one with another destination is synced (ip_vs_proc_conn). The stand-in lasts one second.
 * @param packets - `drop` discards the connection's packets meanwhile; with `ignore`, they match no entry
 */
export function toStandIn(connection: ConnectionId, packets: 'drop' | 'ignore'): SyncEntry {
  const { protocol, client, clientPort, virtual, virtualPort } = connection;
  return {
    protocol,
    client,
    clientPort,
    virtual,
    virtualPort,
    destination: client.length === IPV4.addressLength ? IPV4.nowhere : IPV6.nowhere,
    destinationPort: virtualPort,
    flags: SYNC_FLAGS.dr | (packets === 'ignore' ? SYNC_FLAGS.noClientPort : 0),
    state: protocol === 'tcp' ? CLOSED : 0,
    mark: 0,
    timeoutSeconds: 1,
  };
}

/** Each message has a single address family. */
export function encodeSyncMessages(syncId: number, entries: readonly SyncEntry[]): Uint8Array[] {
  return [IPV4, IPV6].flatMap(({ type, size, addressLength }) => {
    const perMessage = Math.floor((MAX_MESSAGE_BYTES - HEADER_LENGTH) / size);
    const sameFamily = entries.filter(({ client }) => client.length === addressLength);
    return Array.from({ length: Math.ceil(sameFamily.length / perMessage) }, (_, index) => {
      const batch = sameFamily.slice(index * perMessage, (index + 1) * perMessage);
      const writer = writeHeader(syncId, batch.length, batch.length * size);
      for (const entry of batch) writeEntry(writer, type, size, entry);
      return writer.done();
    });
  });
}

/** Encodes a message without entries. The kernel ignores the text that follows its header. */
export function encodeEmptyMessage(syncId: number, text = ''): Uint8Array {
  const bytes = Buffer.from(text);
  return writeHeader(syncId, 0, bytes.length).bytes(bytes).done();
}

/** Returns the text of a message without entries, or undefined for any other message. */
export function decodeEmptyMessage(syncId: number, message: Uint8Array): string | undefined {
  const isEmpty = isAccepted(syncId, message) && message[4] === 0;
  return isEmpty ? Buffer.from(message.subarray(HEADER_LENGTH)).toString() : undefined;
}

function writeHeader(syncId: number, count: number, bodyLength: number): Writer {
  const length = HEADER_LENGTH + bodyLength;
  return new Writer(length).u8(0).u8(syncId).u16(length).u8(count).u8(VERSION).u16(0);
}

function writeEntry(writer: Writer, type: number, size: number, entry: SyncEntry): void {
  const protocol = PROTOCOLS[entry.protocol] ?? 0;
  writer.u8(type).u8(protocol).u16(size).u32(entry.flags).u16(entry.state);
  writer.u16(entry.clientPort).u16(entry.virtualPort).u16(entry.destinationPort);
  writer.u32(entry.mark).u32(entry.timeoutSeconds);
  for (const address of [entry.client, entry.virtual, entry.destination]) {
    if (type === IPV4.type) writer.u32(Number.parseInt(address, 16));
    else for (const group of address.split(':')) writer.u16(Number.parseInt(group, 16));
  }
}

/**
 * Returns the entries of a message, without their options. Like the kernel, it stops at the first malformed part.
 * @param flags - selects the entries that have these flags
 */
export function decodeSyncMessage(syncId: number, message: Uint8Array, flags = 0): SyncEntry[] {
  if (!isAccepted(syncId, message)) return [];
  const entries: SyncEntry[] = [];
  for (let at = HEADER_LENGTH; at + IPV4.size <= message.length;) {
    const reader = new Reader(message.subarray(at));
    const [type, protocol, size] = [reader.u8(), PROTOCOL_NAMES.get(reader.u8()), reader.u16()];
    const isIpv4 = type === IPV4.type;
    if (size < (isIpv4 ? IPV4 : IPV6).size || at + size > message.length) break;
    if (protocol !== undefined && hasFlags(message, at, flags))
      entries.push(readEntry(reader, protocol, isIpv4 ? readIpv4 : readIpv6));
    at += Math.ceil(size / 4) * 4;
  }
  return entries;
}

function isAccepted(syncId: number, message: Uint8Array): boolean {
  return message.length >= HEADER_LENGTH && (syncId === 0 || message[1] === syncId) && message[5] === VERSION;
}

/** Reads only the lower 16 bits, which have all the flags that are synced. */
function hasFlags(message: Uint8Array, entryAt: number, flags: number): boolean {
  return ((((message[entryAt + 6] ?? 0) << 8) | (message[entryAt + 7] ?? 0)) & flags) === flags;
}

function readEntry(reader: Reader, protocol: string, readAddress: (reader: Reader) => string): SyncEntry {
  return {
    protocol,
    flags: reader.u32(),
    state: reader.u16(),
    clientPort: reader.u16(),
    virtualPort: reader.u16(),
    destinationPort: reader.u16(),
    mark: reader.u32(),
    timeoutSeconds: reader.u32(),
    client: readAddress(reader),
    virtual: readAddress(reader),
    destination: readAddress(reader),
  };
}

function readIpv4(reader: Reader): string {
  return reader.u32().toString(16).toUpperCase().padStart(IPV4.addressLength, '0');
}

function readIpv6(reader: Reader): string {
  return Array.from({ length: 8 }, () => reader.u16().toString(16).padStart(4, '0')).join(':');
}
