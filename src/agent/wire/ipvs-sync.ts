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
export const SYNC_FLAGS = { nat: 0, tun: 0x0082, dr: 0x0083, inactive: 0x0100, template: 0x1000 } as const;
/** The states of an open connection: IP_VS_TCP_S_ESTABLISHED, IP_VS_UDP_S_NORMAL and IP_VS_SCTP_S_ESTABLISHED. */
export const OPEN_STATES: ReadonlyMap<string, number> = new Map([
  ['tcp', 1],
  ['udp', 0],
  ['sctp', 8],
]);

const VERSION = 1;
const HEADER_LENGTH = 8;
const IPV4 = { type: 0, size: 36, addressLength: 8 } as const;
const IPV6 = { type: 1, size: 72, addressLength: 39 } as const;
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

/** Each message has a single address family. */
export function encodeSyncMessages(syncId: number, entries: readonly SyncEntry[]): Uint8Array[] {
  return [IPV4, IPV6].flatMap(({ type, size, addressLength }) => {
    const perMessage = Math.floor((MAX_MESSAGE_BYTES - HEADER_LENGTH) / size);
    const sameFamily = entries.filter(({ client }) => client.length === addressLength);
    return Array.from({ length: Math.ceil(sameFamily.length / perMessage) }, (_, index) => {
      const batch = sameFamily.slice(index * perMessage, (index + 1) * perMessage);
      const writer = writeHeader(syncId, batch.length, size);
      for (const entry of batch) writeEntry(writer, type, size, entry);
      return writer.done();
    });
  });
}

export function encodeEmptyMessage(syncId: number): Uint8Array {
  return writeHeader(syncId, 0, 0).done();
}

function writeHeader(syncId: number, count: number, entrySize: number): Writer {
  const length = HEADER_LENGTH + count * entrySize;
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

/** Returns the entries of a message, without their options. Like the kernel, it stops at the first malformed part. */
export function decodeSyncMessage(syncId: number, message: Uint8Array): SyncEntry[] {
  if (message.length < HEADER_LENGTH || (syncId !== 0 && message[1] !== syncId) || message[5] !== VERSION) return [];
  const entries: SyncEntry[] = [];
  for (let at = HEADER_LENGTH; at + IPV4.size <= message.length;) {
    const reader = new Reader(message.subarray(at));
    const [type, protocol, size] = [reader.u8(), PROTOCOL_NAMES.get(reader.u8()), reader.u16()];
    const isIpv4 = type === IPV4.type;
    if (size < (isIpv4 ? IPV4 : IPV6).size || at + size > message.length) break;
    if (protocol !== undefined) entries.push(readEntry(reader, protocol, isIpv4 ? readIpv4 : readIpv6));
    at += Math.ceil(size / 4) * 4;
  }
  return entries;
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
