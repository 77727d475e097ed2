/**
 * The Address type and its helper functions. An Address is the canonical text of an IPv4 or IPv6 address (RFC 5952 for
 * IPv6). It can therefore be compared with `===`, stored in JSON and logged. Packet encoders convert it to bytes when
 * needed.
 */
import ipaddr from 'ipaddr.js';

/** The canonical text of an address. Create one only with {@link parseAddress} or {@link addressFromBytes}. */
export type Address = string & { readonly __address: never };

export type Family = 4 | 6;

/**
 * Parses an IP address into its canonical text. Returns undefined if `text` is not a valid address. Zone IDs, short
 * IPv4 forms and leading zeros are rejected.
 */
export function parseAddress(text: string): Address | undefined {
  // The library rejects a text by throwing and catching an error, which is slow.
  if (/^[\d.]{7,15}$/.test(text) && ipaddr.IPv4.isValidFourPartDecimal(text)) return text as Address;
  if (!text.includes(':') || text.includes('%') || !ipaddr.IPv6.isValid(text)) return undefined;
  return ipaddr.IPv6.parse(text).toRFC5952String() as Address;
}

/**
 * Converts 4 or 16 bytes in network byte order to an address.
 * @throws RangeError if `bytes` has any other length
 */
export function addressFromBytes(bytes: Uint8Array): Address {
  if (bytes.length !== 4 && bytes.length !== 16)
    throw new RangeError(`an address has 4 or 16 bytes, not ${bytes.length}`);
  if (bytes.length === 4) return `${bytes[0]}.${bytes[1]}.${bytes[2]}.${bytes[3]}` as Address;
  const value = ipaddr.fromByteArray([...bytes]);
  return (value instanceof ipaddr.IPv6 ? value.toRFC5952String() : value.toString()) as Address;
}

/** Converts an address to 4 bytes (IPv4) or 16 bytes (IPv6) in network byte order. */
export function addressToBytes(address: Address): Uint8Array {
  if (getFamily(address) === 4) return ipv4ToBytes(address);
  return address.includes('.') ? Uint8Array.from(ipaddr.parse(address).toByteArray()) : ipv6ToBytes(address);
}

/** Like {@link ipv4ToBytes}. Each VRRP advertisement needs several conversions. */
function ipv6ToBytes(address: Address): Uint8Array {
  const bytes = new Uint8Array(16);
  const [head = [], tail = []] = address.split('::').map((half) => (half === '' ? [] : half.split(':')));
  const putGroups = (groups: readonly string[], start: number): void => {
    for (const [index, group] of groups.entries()) {
      const value = Number.parseInt(group, 16);
      bytes[2 * (start + index)] = value >> 8;
      bytes[2 * (start + index) + 1] = value & 0xff;
    }
  };
  putGroups(head, 0);
  putGroups(tail, 8 - tail.length);
  return bytes;
}

/**
 * Converts an IPv4 address to bytes. It avoids the slower ipaddr library, because a large IPVS table has tens of
 * thousands of addresses.
 */
function ipv4ToBytes(address: Address): Uint8Array {
  const bytes = new Uint8Array(4);
  let at = 0;
  for (let index = 0; index < address.length; index++) {
    const digit = address.charCodeAt(index) - 48;
    if (digit < 0) at += 1;
    else bytes[at] = (bytes[at] ?? 0) * 10 + digit;
  }
  return bytes;
}

export function getFamily(address: Address): Family {
  return address.includes(':') ? 6 : 4;
}

/**
 * Returns the prefix length of a single host: 32 for IPv4 or 128 for IPv6. This is the default prefix length of a VIP.
 */
export function getHostPrefix(address: Address): 32 | 128 {
  return getFamily(address) === 4 ? 32 : 128;
}

/** Whether the address is in fe80::/10, the IPv6 link-local range (RFC 4291 section 2.5.6). */
export function isLinkLocal(address: Address): boolean {
  return /^fe[89ab][0-9a-f]:/.test(address);
}

export function isMulticast(address: Address): boolean {
  return isInNetwork(address, '224.0.0.0' as Address, 4) || isInNetwork(address, 'ff00::' as Address, 8);
}

/** Whether `address` is in `network`/`prefixLength`. Always false if the families differ. */
export function isInNetwork(address: Address, network: Address, prefixLength: number): boolean {
  if (getFamily(address) !== getFamily(network)) return false;
  const left = addressToBytes(address);
  const right = addressToBytes(network);
  for (let bit = 0; bit < prefixLength; bit += 8) {
    const mask = prefixLength - bit >= 8 ? 0xff : (0xff << (8 - (prefixLength - bit))) & 0xff;
    const index = bit >> 3;
    if (((left[index] ?? 0) & mask) !== ((right[index] ?? 0) & mask)) return false;
  }
  return true;
}

/** Returns how many leading bits two addresses share, or 0 if their families differ. */
export function commonPrefixLength(left: Address, right: Address): number {
  let length = 0;
  while (length < getHostPrefix(left) && isInNetwork(left, right, length + 1)) length += 1;
  return length;
}

/**
 * Compares addresses numerically, as RFC 9568 section 6.4.3 does for the senders of advertisements. IPv4 sorts before
 * IPv6.
 */
export function compareAddresses(left: Address, right: Address): number {
  if (getFamily(left) !== getFamily(right)) return getFamily(left) - getFamily(right);
  const [a, b] = [addressToBytes(left), addressToBytes(right)];
  for (let index = 0; index < a.length; index++) {
    const difference = (a[index] ?? 0) - (b[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** Returns `host:port`, with an IPv6 address in brackets (RFC 3986 section 3.2.2). The host may also be a name. */
export function formatEndpoint(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** One port, or the range from `port` to `lastPort`. */
export interface Ports {
  readonly port: number;
  readonly lastPort?: number | undefined;
}

/** Returns `80`, or `30000-30999` for a range. */
export function formatPorts({ port, lastPort }: Ports, separator = '-'): string {
  return lastPort === undefined ? `${port}` : `${port}${separator}${lastPort}`;
}

/** Returns `192.0.2.100:80` or `[2001:db8::1]:30000-30999`. */
export function formatListenAddress({ address, port, lastPort }: Ports & { readonly address: string }): string {
  return `${formatEndpoint(address, port)}${lastPort === undefined ? '' : `-${lastPort}`}`;
}

/** A network with a prefix length, or the addresses from `first` to `last`. */
export type AddressRange =
  { readonly network: Address; readonly prefixLength: number } | { readonly first: Address; readonly last: Address };

/** Parses `10.0.0.1`, `10.0.0.0/8` or `10.0.0.1-10.0.0.9`. */
export function parseAddressRange(text: string): AddressRange | undefined {
  const [, start = '', length, end] = /^([^/-]+)(?:\/(\d+)|-(.+))?$/.exec(text) ?? [];
  const [first, last] = [parseAddress(start), parseAddress(end ?? start)];
  if (first === undefined || last === undefined) return undefined;
  if (end !== undefined) return { first, last };
  return { network: first, prefixLength: length === undefined ? getHostPrefix(first) : Number(length) };
}

/** IANA's numbers. On a host without /etc/protocols, `ip` and `nft` use these instead of the names. */
export const PROTOCOL_NUMBERS = { tcp: 6, udp: 17, sctp: 132 } as const;
