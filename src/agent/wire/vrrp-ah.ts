/**
 * The IP Authentication Header (AH) of VRRP version 2 (RFC 2338 section 5.3.6.3, RFC 2402), as keepalived uses it.
 *
 * ```
 * | IPv4 header, protocol 51 | next header 112 (1) | length 4 (1) | 0 (2) | SPI (4) | sequence (4) | ICV (12) | VRRP |
 * ```
 *
 * The SPI is the source address. The integrity check value (ICV) is an HMAC-MD5-96 of the whole packet. Unlike in RFC
 * 2402, it includes the TTL of a multicast packet (vrrp_in_chk_ipsecah in keepalived's vrrp.c).
 */
import { addressToBytes } from '../../model/address.ts';
import { type Endpoints, VRRP_PROTOCOL } from './vrrp.ts';

export const AH_PROTOCOL = 51;

const IP_HEADER_BYTES = 20;
const AH_BYTES = 24;
const [SPI_OFFSET, SEQUENCE_OFFSET, ICV_OFFSET] = [4, 8, 12];
const IP = { tos: 1, length: 2, id: 4, fragment: 6, ttl: 8, protocol: 9, checksum: 10, source: 12, destination: 16 };

/** Computes the HMAC-MD5 of the bytes, with the instance's password as the key. */
export type HmacMd5 = (bytes: Uint8Array) => Uint8Array;

export interface AhSigner {
  readonly hmac: HmacMd5;
  readonly sequence: number;
  readonly isUnicast: boolean;
}

/** Builds a whole IPv4 packet, because the ICV covers its identification field. The kernel adds the checksum. */
export function encodeAhPacket(message: Uint8Array, { source, destination }: Endpoints, signer: AhSigner): Uint8Array {
  const packet = new Uint8Array(IP_HEADER_BYTES + AH_BYTES + message.length);
  const view = new DataView(packet.buffer);
  packet.set([0x45, 0xc0]);
  view.setUint16(IP.length, packet.length);
  view.setUint16(IP.id, (signer.sequence % 0xffff) + 1); // The kernel would replace 0.
  packet.set([255, AH_PROTOCOL], IP.ttl);
  packet.set(addressToBytes(source), IP.source);
  packet.set(addressToBytes(destination), IP.destination);
  packet.set([VRRP_PROTOCOL, AH_BYTES / 4 - 2], IP_HEADER_BYTES);
  packet.set(addressToBytes(source), IP_HEADER_BYTES + SPI_OFFSET);
  view.setUint32(IP_HEADER_BYTES + SEQUENCE_OFFSET, signer.sequence);
  packet.set(message, IP_HEADER_BYTES + AH_BYTES);
  const icv = computeIcv(packet.subarray(0, IP_HEADER_BYTES), packet.subarray(IP_HEADER_BYTES), signer);
  packet.set(icv, IP_HEADER_BYTES + ICV_OFFSET);
  return packet;
}

/**
 * Separates the VRRP message from the AH in the payload of an IP packet.
 * @returns undefined if the AH belongs to another protocol, such as real IPsec traffic
 */
export function splitAuthenticationHeader(
  payload: Uint8Array,
): { readonly sequence: number; readonly message: Uint8Array } | undefined {
  if (payload.length < AH_BYTES || payload[0] !== VRRP_PROTOCOL) return undefined;
  const sequence = new DataView(payload.buffer, payload.byteOffset).getUint32(SEQUENCE_OFFSET);
  return { sequence, message: payload.subarray(AH_BYTES) };
}

/** Whether the sender of a packet knows the password. The time taken does not depend on the first wrong byte. */
export function hasValidIcv(ipHeader: Uint8Array, payload: Uint8Array, signer: Omit<AhSigner, 'sequence'>): boolean {
  const expected = computeIcv(ipHeader, payload, signer);
  return expected.reduce((difference, byte, at) => difference | (byte ^ (payload[ICV_OFFSET + at] ?? 0)), 0) === 0;
}

function computeIcv(
  ipHeader: Uint8Array,
  payload: Uint8Array,
  { hmac, isUnicast }: Omit<AhSigner, 'sequence'>,
): Uint8Array {
  const bytes = Uint8Array.from([...ipHeader, ...payload]);
  // The fields that routers may change count as zero.
  bytes[IP.tos] = 0;
  bytes.fill(0, IP.fragment, IP.fragment + 2).fill(0, IP.checksum, IP.checksum + 2);
  if (isUnicast) bytes[IP.ttl] = 0;
  bytes.fill(0, ipHeader.length + ICV_OFFSET, ipHeader.length + AH_BYTES);
  return hmac(bytes).subarray(0, AH_BYTES - ICV_OFFSET);
}
