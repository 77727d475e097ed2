/** Decodes the output of vrrp-capture (RFC 3768 section 5, RFC 9568 section 5, and RFC 2402 section 2 for AH). */
import { createHmac } from 'node:crypto';
import { type Address, addressFromBytes, addressToBytes, type Family } from '../../../model/address.ts';

export interface CapturedAdvertisement {
  readonly interface: string;
  /** Whether the capturing host sent the packet. */
  readonly isOutgoing: boolean;
  readonly family: Family;
  readonly source: Address;
  readonly destination: Address;
  readonly ttl: number;
  readonly version: number;
  readonly vrid: number;
  readonly intervalMs: number;
  readonly addresses: readonly Address[];
  /** `none`, `PASS`, `AH`, or the number of another type. */
  readonly authentication: string;
  /** A function, so that the captured password cannot end up in a message or a JSON document. */
  readonly hasPassword: (password: string) => boolean;
  /** Null if the checksum was not verified. Over IPv6 it has only one form, and the kernel computes it. */
  readonly checksum: 'pseudo-header' | 'plain' | 'invalid' | null;
  /** The number of bytes after the message, such as a signature. */
  readonly trailerBytes: number;
}

const PROTOCOL_AH = 51;
const PROTOCOL_VRRP = 112;
const FIXED_BYTES = 8;
const PASSWORD_BYTES = 8;
/** The authentication header has 12 bytes of fields and then 12 bytes of HMAC-MD5. */
const AH_HALF_BYTES = 12;

/** Skips packets that are too short to be advertisements, because every VRRP router discards them. */
export function parseCapture(printed: string): CapturedAdvertisement[] {
  return printed.split('\n').flatMap((line) => {
    const [name = '', direction, hex = ''] = line.split(' ');
    const packet = splitPacket(Buffer.from(hex, 'hex'));
    const fields = packet && parseMessage(packet);
    return fields ? [{ interface: name, isOutgoing: direction === 'out', ...fields }] : [];
  });
}

interface Packet extends Pick<CapturedAdvertisement, 'family' | 'source' | 'destination' | 'ttl'> {
  /** The IPv4 header and the authentication header, or null if the packet does not use AH. */
  readonly signedHeaders: Buffer | null;
  readonly message: Buffer;
}

function splitPacket(bytes: Buffer): Packet | null {
  const family = (bytes[0] ?? 0) >> 4 === 6 ? 6 : 4;
  if (bytes.length < (family === 6 ? 40 : 20)) return null;
  const readAddress = (at: number): Address => addressFromBytes(bytes.subarray(at, at + (family === 6 ? 16 : 4)));
  if (family === 6) {
    const message = bytes.subarray(40, 40 + bytes.readUInt16BE(4));
    const [source, destination] = [readAddress(8), readAddress(24)];
    return { family, source, destination, ttl: bytes.readUInt8(7), signedHeaders: null, message };
  }
  const isSigned = bytes[9] === PROTOCOL_AH;
  const start = (bytes.readUInt8(0) & 0x0f) * 4 + (isSigned ? 2 * AH_HALF_BYTES : 0);
  return {
    family,
    source: readAddress(12),
    destination: readAddress(16),
    ttl: bytes.readUInt8(8),
    signedHeaders: isSigned ? bytes.subarray(0, start) : null,
    // The total length excludes the padding of a short Ethernet frame.
    message: bytes.subarray(start, bytes.readUInt16BE(2)),
  };
}

function parseMessage(packet: Packet): Omit<CapturedAdvertisement, 'interface' | 'isOutgoing'> | null {
  const { message, signedHeaders, ...header } = packet;
  if (message.length < FIXED_BYTES) return null;
  const [version, count, size] = [message.readUInt8(0) >> 4, message.readUInt8(3), header.family === 6 ? 16 : 4];
  const addressesEnd = FIXED_BYTES + count * size;
  const end = addressesEnd + (version === 2 ? PASSWORD_BYTES : 0);
  if (message.length < end) return null;
  const type = version === 2 ? message.readUInt8(4) : 0;
  return {
    ...header,
    version,
    vrid: message.readUInt8(1),
    intervalMs: version === 2 ? message.readUInt8(5) * 1000 : (message.readUInt16BE(4) & 0x0fff) * 10,
    addresses: Array.from({ length: count }, (_, index) =>
      addressFromBytes(message.subarray(FIXED_BYTES + index * size, FIXED_BYTES + (index + 1) * size)),
    ),
    authentication: signedHeaders === null ? (['none', 'PASS'][type] ?? `type ${type}`) : 'AH',
    hasPassword: (password) =>
      signedHeaders === null
        ? padPassword(password).equals(message.subarray(addressesEnd, end))
        : isSignedWith(padPassword(password), signedHeaders, message),
    checksum: header.family === 6 ? null : findChecksumForm(packet, message.subarray(0, end)),
    trailerBytes: message.length - end,
  };
}

/** The agent sends each character of the password as one byte. */
function padPassword(password: string): Buffer {
  const bytes = Buffer.alloc(PASSWORD_BYTES);
  bytes.write(password, 'latin1');
  return bytes;
}

/** keepalived signs the packet with the changeable header fields set to zero (vrrp_in_chk_ipsecah in vrrp.c). */
function isSignedWith(key: Buffer, headers: Buffer, message: Buffer): boolean {
  const signed = Buffer.from(headers).fill(0, 1, 2).fill(0, 6, 8).fill(0, 10, 12);
  signed.fill(0, headers.length - AH_HALF_BYTES);
  const isMulticast = headers.readUInt8(16) >> 4 === 0xe;
  if (!isMulticast) signed.writeUInt8(0, 8);
  const digest = createHmac('md5', key).update(signed).update(message).digest();
  return digest.subarray(0, AH_HALF_BYTES).equals(headers.subarray(-AH_HALF_BYTES));
}

function findChecksumForm({ source, destination }: Packet, message: Buffer): CapturedAdvertisement['checksum'] {
  const addresses = sumWords(Buffer.concat([addressToBytes(source), addressToBytes(destination)]));
  const sum = sumWords(message);
  // With a correct checksum, the ones' complement sum is zero (RFC 1071 section 1).
  if (sum % 0xffff === 0) return 'plain';
  return (sum + addresses + PROTOCOL_VRRP + message.length) % 0xffff === 0 ? 'pseudo-header' : 'invalid';
}

function sumWords(bytes: Buffer): number {
  return bytes.reduce((sum, byte, index) => sum + (index % 2 === 0 ? byte << 8 : byte), 0);
}
