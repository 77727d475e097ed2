/** Encodes echo requests and parses echo replies for raw ICMP (RFC 792) and ICMPv6 (RFC 4443 section 4) sockets. */
import type { Family } from '../../model/address.ts';
import { Writer } from './byte-cursor.ts';
import { internetChecksum } from './checksum.ts';

export interface Echo {
  /** The identifier of the echo message. This field and `sequence` are 16 bits each. */
  readonly id: number;
  readonly sequence: number;
  /** The data of the echo request. The reply returns this data unchanged. */
  readonly payload: Uint8Array;
}

const REQUEST = { 4: 8, 6: 128 } as const;
export const ECHO_REPLY = { 4: 0, 6: 129 } as const;
/** The size in bytes of the ICMP echo header: type, code, checksum, identifier and sequence number. */
const HEADER = 8;

/**
 * Encodes an echo request. For ICMPv6 the kernel fills in the checksum, because the checksum covers addresses that only
 * the kernel knows.
 */
export function encodeEchoRequest(family: Family, { id, sequence, payload }: Echo): Uint8Array {
  const out = new Writer(HEADER + payload.length).u8(REQUEST[family]).u8(0).u16(0).u16(id).u16(sequence).bytes(payload);
  if (family === 4) out.patchU16(2, internetChecksum(out.done()));
  return out.done();
}

/**
 * Parses an echo reply.
 * @param message - the ICMP message without the IP header; for ICMPv6 the kernel has already verified the checksum
 * @returns undefined if the message is not an echo reply or is corrupt
 */
export function parseEchoReply(family: Family, message: Uint8Array): Echo | undefined {
  if (message.length < HEADER || message[0] !== ECHO_REPLY[family] || message[1] !== 0) return undefined;
  if (family === 4 && internetChecksum(message) !== 0) return undefined;
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength);
  return { id: view.getUint16(4), sequence: view.getUint16(6), payload: message.subarray(HEADER) };
}
