/**
 * Parses captured Ethernet frames: VRRP advertisements, gratuitous ARP and neighbour advertisements. Written from the
 * RFCs, independently of src/agent/wire, so that the two do not share a bug.
 */
import ipaddr from 'ipaddr.js';

export interface CapturedAdvert {
  readonly atMs: number;
  readonly mac: string;
  readonly source: string;
  readonly destination: string;
  readonly ttl: number;
  readonly version: number;
  readonly vrid: number;
  readonly priority: number;
  readonly intervalMs: number;
  readonly addresses: readonly string[];
  /** The password of version 2 with authentication type 1, otherwise null. */
  readonly password: string | null;
  readonly checksum: 'plain' | 'pseudo-header' | 'wrong';
  /** The HMAC trailer, or null if there is none. */
  readonly signature: { readonly keyId: number; readonly covers: Buffer; readonly mac: Buffer } | null;
}

/** A gratuitous ARP or an unsolicited neighbour advertisement. */
export interface CapturedAnnouncement {
  readonly atMs: number;
  readonly form: 'arp' | 'na';
  readonly address: string;
  readonly mac: string;
}

interface Packet {
  readonly source: Buffer;
  readonly destination: Buffer;
  readonly protocol: number;
  readonly ttl: number;
  readonly payload: Buffer;
}

const VRRP = 112;
const ICMPV6 = 58;

export function parseAdvert(frame: Buffer, atMs: number): CapturedAdvert | undefined {
  const packet = parsePacket(frame);
  if (packet?.protocol !== VRRP || packet.payload.length < 8) return undefined;
  const { source, destination, ttl, payload } = packet;
  const version = payload.readUInt8(0) >> 4;
  const [vrid, priority, count] = [payload.readUInt8(1), payload.readUInt8(2), payload.readUInt8(3)];
  const end = 8 + count * source.length;
  const isAuthenticated = version === 2 && payload.readUInt8(4) === 1;
  return {
    atMs,
    mac: readMac(frame, 6),
    source: formatAddress(source),
    destination: formatAddress(destination),
    ttl,
    version,
    vrid,
    priority,
    intervalMs: version === 2 ? payload.readUInt8(5) * 1000 : (payload.readUInt16BE(4) & 0x0fff) * 10,
    addresses: Array.from({ length: count }, (_, index) =>
      formatAddress(payload.subarray(8 + index * source.length, 8 + (index + 1) * source.length)),
    ),
    password: isAuthenticated ? payload.toString('latin1', end, end + 8).replace(/\0+$/, '') : null,
    checksum: classifyChecksum(packet, messageLength(packet)),
    signature: parseSignature(packet),
  };
}

function messageLength({ source, payload }: Packet): number {
  return 8 + payload.readUInt8(3) * source.length + (payload.readUInt8(0) >> 4 === 2 ? 8 : 0);
}

/**
 * draft-cassen-vrrp-auth-hmac: the HMAC covers family, version, VRID, 0 and source; the message with a zero checksum;
 * 12 bytes of the trailer; and 16 zeros.
 */
function parseSignature(packet: Packet): CapturedAdvert['signature'] {
  const { source, payload } = packet;
  const length = messageLength(packet);
  if (payload.length !== length + 28) return null;
  const pseudoHeader = Buffer.alloc(20);
  pseudoHeader.set([source.length === 4 ? 4 : 6, payload.readUInt8(0) >> 4, payload.readUInt8(1), 0, ...source]);
  const covered = Buffer.concat([pseudoHeader, payload.subarray(0, length + 12), Buffer.alloc(16)]);
  covered.writeUInt16BE(0, 26);
  return { keyId: payload.readUInt8(length + 1), covers: covered, mac: Buffer.from(payload.subarray(length + 12)) };
}

export function parseAnnouncement(frame: Buffer, atMs: number): CapturedAnnouncement | undefined {
  if (frame.readUInt16BE(12) === 0x0806) {
    const [sender, target] = [frame.subarray(28, 32), frame.subarray(38, 42)];
    if (!sender.equals(target)) return undefined;
    return { atMs, form: 'arp', address: formatAddress(sender), mac: readMac(frame, 22) };
  }
  const packet = parsePacket(frame);
  if (packet?.protocol !== ICMPV6 || packet.payload.readUInt8(0) !== 136) return undefined;
  if (formatAddress(packet.destination) !== 'ff02::1' || packet.payload.length < 32) return undefined;
  return { atMs, form: 'na', address: formatAddress(packet.payload.subarray(8, 24)), mac: readMac(packet.payload, 26) };
}

/** Ethernet pads short packets, so the length comes from the IP header. */
function parsePacket(frame: Buffer): Packet | undefined {
  const type = frame.readUInt16BE(12);
  const bytes = frame.subarray(14);
  if (type === 0x0800) {
    const header = (bytes.readUInt8(0) & 0x0f) * 4;
    return {
      source: bytes.subarray(12, 16),
      destination: bytes.subarray(16, 20),
      protocol: bytes.readUInt8(9),
      ttl: bytes.readUInt8(8),
      payload: bytes.subarray(header, bytes.readUInt16BE(2)),
    };
  }
  if (type !== 0x86dd) return undefined;
  return {
    source: bytes.subarray(8, 24),
    destination: bytes.subarray(24, 40),
    protocol: bytes.readUInt8(6),
    ttl: bytes.readUInt8(7),
    payload: bytes.subarray(40, 40 + bytes.readUInt16BE(4)),
  };
}

/**
 * Tests whether the packet sums to 0xffff with or without the pseudo-header (RFC 9568 section 5.2.8). Over IPv4, the
 * checksum excludes the HMAC trailer.
 */
function classifyChecksum(packet: Packet, length: number): CapturedAdvert['checksum'] {
  const { source, destination } = packet;
  const payload = source.length === 4 ? packet.payload.subarray(0, length) : packet.payload;
  const lengthField = Buffer.from([0, 0, payload.length >> 8, payload.length & 255]);
  const pseudoHeader = Buffer.concat([source, destination, lengthField, Buffer.from([0, 0, 0, VRRP])]);
  if (onesComplementSum(payload) === 0xffff) return 'plain';
  return onesComplementSum(Buffer.concat([pseudoHeader, payload])) === 0xffff ? 'pseudo-header' : 'wrong';
}

function onesComplementSum(bytes: Buffer): number {
  let sum = 0;
  for (let at = 0; at + 1 < bytes.length; at += 2) sum += bytes.readUInt16BE(at);
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >>> 16);
  return sum;
}

function formatAddress(bytes: Buffer): string {
  return ipaddr.fromByteArray([...bytes]).toString();
}

function readMac(bytes: Buffer, offset: number): string {
  return [...bytes.subarray(offset, offset + 6)].map((byte) => byte.toString(16).padStart(2, '0')).join(':');
}
