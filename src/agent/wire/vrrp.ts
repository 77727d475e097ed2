/**
 * Encodes and parses VRRP advertisements, version 2 (RFC 3768 section 5) and 3 (RFC 5798 and RFC 9568, section 5).
 *
 * ```
 *  0                   1                   2                   3        version 2 (RFC 3768 section 5.1)
 *  0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 * +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 * |Version| Type  | Virtual Rtr ID|   Priority    |Count IP Addrs |
 * |   Auth Type   | Adver Int (s) |           Checksum            |
 * |                  IP Address(es), 4 bytes each                 |
 * |               Authentication Data, always 8 bytes             |
 *
 *  0                   1                   2                   3        version 3 (RFC 9568 section 5.1)
 *  0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 * |Version| Type  | Virtual Rtr ID|   Priority    |Count IPvX Addr|
 * | Rsvd  | Max Advertise Int (cs)|           Checksum            |
 * |              IPvX Address(es), 4 or 16 bytes each             |
 * ```
 * The version 3 checksum over IPv4 has two forms: RFC 5798 section 5.2.8 includes the pseudo-header and RFC 9568
 * section 5.2.8 does not. keepalived 2.2.7 and FRR 8.4 always include it and discard packets without it; newer versions
 * have an option. Here the form to send is configurable, and both forms are accepted.
 */
import { type Address, addressFromBytes, addressToBytes, type Family, getFamily } from '../../model/address.ts';
import { internetChecksum } from './checksum.ts';

export const VRRP_PROTOCOL = 112;

const TYPE_ADVERTISEMENT = 1;
const FIXED_BYTES = 8;
/**
 * The size of the authentication data. Every version 2 packet has this field, even if it does not use authentication
 * (RFC 3768 section 5.3.10).
 */
const AUTHENTICATION_BYTES = 8;
const NO_TRAILER: Uint8Array = new Uint8Array(0);
const MS_PER_SECOND = 1000;
const MS_PER_CENTISECOND = 10;

export interface Advertisement {
  readonly version: 2 | 3;
  readonly vrid: number;
  /**
   * The priority of the sender. 0 means that the sender is giving up the MASTER role. 255 means that the sender is the
   * address owner.
   */
  readonly priority: number;
  /** The advertised VIPs. The list may be empty only in version 2. */
  readonly addresses: readonly Address[];
  /**
   * The advertisement interval. In version 2 it is a multiple of 1000, up to 255,000. In version 3 it is a multiple of
   * 10, up to 40,950.
   */
  readonly advertIntervalMs: number;
  /** The authentication type and data in version 2. Always null in version 3. */
  readonly authentication: Authentication | null;
}

/**
 * The authentication fields of a version 2 packet. Type 0 means no authentication, type 1 a simple text password, and
 * type 2 an IP Authentication Header (RFC 2338 section 5.3.6).
 */
export interface Authentication {
  readonly type: number;
  /**
   * The authentication data, such as the password: at most 8 bytes as Latin-1 characters, without trailing zero bytes.
   */
  readonly data: string;
}

export type ChecksumForm = 'pseudo-header' | 'plain';

/** The source and destination in the IP header. The version 3 checksum covers them. */
export interface Endpoints {
  readonly source: Address;
  readonly destination: Address;
}

export type ParseProblem = 'truncated' | 'version' | 'type' | 'no-addresses' | 'length' | 'interval' | 'checksum';

export type ParseResult =
  | { readonly ok: true; readonly advertisement: Advertisement; readonly checksum: ChecksumForm }
  /**
   * The result for an invalid packet. `vrid` and `version` are set if they could be read, so that the error is counted
   * for the right instance.
   */
  | { readonly ok: false; readonly problem: ParseProblem; readonly vrid?: number; readonly version?: number };

/**
 * Encodes a VRRP advertisement.
 * @param makeTrailer - builds the HMAC trailer (vrrp-hmac.ts) from the message, before the checksum is filled in
 * @throws RangeError if a field is out of range, which is a bug in the caller
 */
export function encodeAdvertisement(
  value: Advertisement,
  form: ChecksumForm,
  endpoints: Endpoints,
  makeTrailer?: (message: Uint8Array) => Uint8Array,
): Uint8Array {
  checkRanges(value);
  const addresses = value.addresses.map(addressToBytes);
  const addressesLength = addresses.reduce((sum, bytes) => sum + bytes.length, 0);
  const bytes = new Uint8Array(FIXED_BYTES + addressesLength + (value.version === 2 ? AUTHENTICATION_BYTES : 0));
  // A DataView would move each packet out of V8's heap, which costs more than all the rest.
  bytes[0] = (value.version << 4) | TYPE_ADVERTISEMENT;
  bytes[1] = value.vrid;
  bytes[2] = value.priority;
  bytes[3] = addresses.length;
  if (value.version === 2) bytes.set([value.authentication?.type ?? 0, value.advertIntervalMs / MS_PER_SECOND], 4);
  else putU16(bytes, 4, value.advertIntervalMs / MS_PER_CENTISECOND);
  let offset = FIXED_BYTES;
  for (const address of addresses) {
    bytes.set(address, offset);
    offset += address.length;
  }
  if (value.version === 2) bytes.set(encodeLatin1(value.authentication?.data ?? ''), offset);
  const trailer = makeTrailer?.(bytes) ?? NO_TRAILER;
  putU16(bytes, 6, messageChecksum(bytes, trailer, selectChecksumForm(value.version, form, endpoints), endpoints));
  return trailer.length === 0 ? bytes : Uint8Array.from([...bytes, ...trailer]);
}

/**
 * Parses a VRRP advertisement. Never throws, even if the input is invalid.
 * @param bytes - the message without its HMAC trailer
 * @param trailer - the bytes that followed the message
 */
export function parseAdvertisement(bytes: Uint8Array, endpoints: Endpoints, trailer = NO_TRAILER): ParseResult {
  if (bytes.length < FIXED_BYTES) return { ok: false, problem: 'truncated' };
  const version = getU8(bytes, 0) >> 4;
  const vrid = getU8(bytes, 1);
  const reject = (problem: ParseProblem): ParseResult => ({ ok: false, problem, vrid, version });
  if (version !== 2 && version !== 3) return reject('version');
  if ((getU8(bytes, 0) & 0x0f) !== TYPE_ADVERTISEMENT) return reject('type');
  const family = getFamily(endpoints.source);
  if (version === 2 && family === 6) return reject('version');
  const count = getU8(bytes, 3);
  if (count === 0 && version === 3) return reject('no-addresses');
  if (bytes.length !== messageLength(version, family, count)) return reject('length');
  const checksum = findChecksumForm(bytes, trailer, version, endpoints);
  if (checksum === undefined) return reject('checksum');
  const advertIntervalMs =
    version === 2 ? getU8(bytes, 5) * MS_PER_SECOND : (getU16(bytes, 4) & 0x0fff) * MS_PER_CENTISECOND;
  if (advertIntervalMs === 0) return reject('interval');
  const addresses = readAddresses(bytes, family, count);
  const authentication =
    version === 2
      ? { type: getU8(bytes, 4), data: decodeLatin1(bytes.subarray(bytes.length - AUTHENTICATION_BYTES)) }
      : null;
  const priority = getU8(bytes, 2);
  return {
    ok: true,
    advertisement: { version, vrid, priority, addresses, advertIntervalMs, authentication },
    checksum,
  };
}

function messageLength(version: 2 | 3, family: Family, count: number): number {
  return FIXED_BYTES + count * (family === 4 ? 4 : 16) + (version === 2 ? AUTHENTICATION_BYTES : 0);
}

function readAddresses(bytes: Uint8Array, family: Family, count: number): Address[] {
  const length = family === 4 ? 4 : 16;
  const addresses: Address[] = [];
  for (let start = FIXED_BYTES; addresses.length < count; start += length)
    addresses.push(addressFromBytes(bytes.slice(start, start + length)));
  return addresses;
}

/**
 * Returns the form of the packet's checksum (with or without the pseudo-header), or undefined if the checksum is wrong.
 * Both forms are accepted only for version 3 over IPv4.
 */
function findChecksumForm(
  bytes: Uint8Array,
  trailer: Uint8Array,
  version: 2 | 3,
  endpoints: Endpoints,
): ChecksumForm | undefined {
  const stored = getU16(bytes, 6);
  const forms: readonly ChecksumForm[] =
    version === 2 ? ['plain'] : getFamily(endpoints.source) === 6 ? ['pseudo-header'] : ['pseudo-header', 'plain'];
  return forms.find((form) => isSameChecksum(messageChecksum(bytes, trailer, form, endpoints), stored));
}

/**
 * Whether two checksums are equal. 0x0000 and 0xffff count as equal, because they are the same number in ones'
 * complement (RFC 1071 section 1).
 */
function isSameChecksum(computed: number, stored: number): boolean {
  return computed === stored || (computed % 0xffff === 0 && stored % 0xffff === 0);
}

/**
 * Returns whether the checksum is computed with or without the pseudo-header. Version 2 never uses the pseudo-header,
 * and IPv6 always uses it (RFC 9568 section 5.2.8). `form` therefore applies only to version 3 over IPv4.
 */
function selectChecksumForm(version: 2 | 3, form: ChecksumForm, endpoints: Endpoints): ChecksumForm {
  if (version === 2) return 'plain';
  return getFamily(endpoints.source) === 6 ? 'pseudo-header' : form;
}

/**
 * Computes the VRRP checksum. Over IPv6 the checksum includes the HMAC trailer, because the kernel computes the
 * checksum. Over IPv4 the checksum excludes the trailer, as in keepalived 2.4.2.
 */
function messageChecksum(bytes: Uint8Array, trailer: Uint8Array, form: ChecksumForm, endpoints: Endpoints): number {
  const message = bytes.slice();
  message.fill(0, 6, 8);
  const parts = getFamily(endpoints.source) === 6 ? [message, trailer] : [message];
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return form === 'plain' ? internetChecksum(...parts) : internetChecksum(pseudoHeader(endpoints, length), ...parts);
}

/**
 * Builds the pseudo-header for the checksum. For IPv4 it has the same layout as in TCP (RFC 5798 section 5.2.8). For
 * IPv6, see RFC 8200 section 8.1.
 */
function pseudoHeader({ source, destination }: Endpoints, length: number): Uint8Array {
  const [from, to] = [addressToBytes(source), addressToBytes(destination)];
  const header = new Uint8Array(from.length === 4 ? 12 : 40);
  header.set(from);
  header.set(to, from.length);
  header[from.length === 4 ? 9 : 39] = VRRP_PROTOCOL;
  putU16(header, from.length === 4 ? 10 : 34, length);
  return header;
}

function getU8(bytes: Uint8Array, at: number): number {
  return bytes[at] ?? 0;
}

function getU16(bytes: Uint8Array, at: number): number {
  return (getU8(bytes, at) << 8) | getU8(bytes, at + 1);
}

function putU16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >> 8;
  bytes[at + 1] = value & 0xff;
}

function checkRanges(value: Advertisement): void {
  const unitMs = value.version === 2 ? MS_PER_SECOND : MS_PER_CENTISECOND;
  const maxMs = value.version === 2 ? 255 * MS_PER_SECOND : 4095 * MS_PER_CENTISECOND;
  const { advertIntervalMs: interval, vrid, priority, addresses, authentication } = value;
  if (interval % unitMs !== 0 || interval < unitMs || interval > maxMs)
    throw new RangeError(`advertisement interval ${interval} ms is not valid in VRRP version ${value.version}`);
  if (!isByte(vrid) || !isByte(priority))
    throw new RangeError(`VRID ${vrid} or priority ${priority} is outside the range 0 to 255`);
  if ((addresses.length === 0 && value.version === 3) || addresses.length > 255)
    throw new RangeError(`an advertisement carries 1 to 255 addresses, not ${addresses.length}`);
  if (value.version === 3 && authentication !== null)
    throw new RangeError('version 3 has no authentication field (RFC 5798 section 9)');
  if (authentication !== null && authentication.data.length > AUTHENTICATION_BYTES)
    throw new RangeError(`authentication data has ${authentication.data.length} bytes, more than 8`);
}

function isByte(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= 255;
}

function encodeLatin1(characters: string): Uint8Array {
  return Uint8Array.from(characters, (character) => character.charCodeAt(0) & 0xff);
}

function decodeLatin1(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes).replace(/\0+$/, '');
}
