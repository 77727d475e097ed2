/**
 * Encodes IPVS connection sync messages that report connections as closed. The format is version 1 (struct
 * ip_vs_sync_mesg and ip_vs_sync_v4/v6 in net/netfilter/ipvs/ip_vs_sync.c).
 *
 * ```
 *  0 | id | size (16) | connections | 1 | 0 (16)
 *  type | protocol | size (16) | flags (32) | state (16) | ports: client, virtual, destination (16 each) |
 *  mark (32) | timeout in seconds (32) | addresses: client, virtual, destination
 * ```
 */
import { addressToBytes, getFamily } from '../../model/address.ts';
import type { ConnectionEntry } from '../../model/ipvs-connection.ts';
import { Writer } from './byte-cursor.ts';

export type SyncedConnection = Omit<ConnectionEntry, 'protocol' | 'state' | 'isSynced' | 'expiresInSeconds'>;

const VERSION = 1;
const HEADER_LENGTH = 8;
const [TYPE_4, TYPE_6] = [0, 1];
const TCP = 6;
/** The IPVS state of a closed TCP connection (IP_VS_TCP_S_CLOSE). */
const CLOSED = 6;
/**
 * The connection flags IP_VS_CONN_F_INACTIVE, IP_VS_CONN_F_NOOUTPUT and IP_VS_CONN_F_DROUTE. With INACTIVE, the kernel
 * ignores the sync message if it has since assigned the connection to another realserver.
 */
const FLAGS = 0x0100 | 0x0080 | 0x0003;
/**
 * The timeout for the closed connections. One second is the shortest possible value, because 0 would select the default
 * timeout of the connection state.
 */
const TIMEOUT_SECONDS = 1;
/**
 * The maximum size of a sync message. Every receiving sync daemon accepts this size, even if its `maxlen` option is
 * lower (see min_mtu in the kernel function start_sync_thread).
 */
const MAX_MESSAGE_BYTES = 1024;

/**
 * Encodes sync messages that make the kernel expire these TCP connections after one second. Each message has a single
 * address family.
 */
export function encodeExpiryMessages(syncId: number, connections: readonly SyncedConnection[]): Uint8Array[] {
  return [4, 6].flatMap((family) => {
    const [size, type] = family === 4 ? [36, TYPE_4] : [72, TYPE_6];
    const perMessage = Math.floor((MAX_MESSAGE_BYTES - HEADER_LENGTH) / size);
    const sameFamily = connections.filter(({ virtual }) => getFamily(virtual) === family);
    return Array.from({ length: Math.ceil(sameFamily.length / perMessage) }, (_, index) => {
      const batch = sameFamily.slice(index * perMessage, (index + 1) * perMessage);
      const length = HEADER_LENGTH + batch.length * size;
      const writer = new Writer(length).u8(0).u8(syncId).u16(length).u8(batch.length).u8(VERSION).u16(0);
      for (const connection of batch) writeConnection(writer, type, size, connection);
      return writer.done();
    });
  });
}

function writeConnection(writer: Writer, type: number, size: number, connection: SyncedConnection): void {
  writer.u8(type).u8(TCP).u16(size).u32(FLAGS).u16(CLOSED);
  writer
    .u16(connection.clientPort)
    .u16(connection.virtualPort)
    .u16(connection.destinationPort)
    .u32(0)
    .u32(TIMEOUT_SECONDS);
  for (const address of [connection.client, connection.virtual, connection.destination])
    writer.bytes(addressToBytes(address));
}
