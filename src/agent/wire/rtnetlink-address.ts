/** Converts between interface addresses and rtnetlink messages (rtnetlink(7)), using the codecs of the `netlink` package. */
import {
  formatAddress,
  formatAddressMessage,
  MessageType,
  parseAddressMessage,
  RouteScope,
} from 'netlink/dist/rt/structs.js';
import { AttrStream } from 'netlink/dist/structs.js';
import { type Address, addressFromBytes, addressToBytes, type Family, getFamily } from '../../model/address.ts';
import { MalformedError } from './byte-cursor.ts';
import { decodeBuffer } from './wrap-decoder-errors.ts';

export const RTM_NEWADDR: number = MessageType.NEWADDR;
export const RTM_DELADDR: number = MessageType.DELADDR;
export const RTM_GETADDR: number = MessageType.GETADDR;

const AF_INET = 2;
const AF_INET6 = 10;
/** The lifetime value of an address that never expires (uapi/linux/if_addr.h). */
const INFINITY_LIFE_TIME = 0xffff_ffff;

const SCOPES = {
  global: RouteScope.UNIVERSE,
  site: RouteScope.SITE,
  link: RouteScope.LINK,
  host: RouteScope.HOST,
  nowhere: RouteScope.NOWHERE,
} as const;

export type AddressScope = keyof typeof SCOPES;

export interface AddressMessage {
  readonly ifindex: number;
  readonly family: Family;
  readonly address: Address;
  readonly prefixLength: number;
  readonly scope: AddressScope;
  readonly label: string | null;
  readonly broadcast: Address | null;
  readonly secondary: boolean;
  readonly tentative: boolean;
  readonly dadFailed: boolean;
  /** The remaining lifetime in whole seconds, or null if the address does not expire. */
  readonly validSeconds: number | null;
  readonly preferredSeconds: number | null;
  /** When the address was created and last updated, in hundredths of a second since boot. */
  readonly createdCs: number;
  readonly updatedCs: number;
}

/** A request to add or delete an address. A request to delete an address uses only the first three fields. */
export interface AddressRequestMessage {
  readonly ifindex: number;
  readonly address: Address;
  readonly prefixLength: number;
  readonly scope: AddressScope;
  readonly label: string | null;
  readonly broadcast: Address | null;
  readonly validSeconds: number | null;
}

/** Encodes a request that lists the interface addresses of all address families. */
export function encodeAddressDump(): Uint8Array {
  return formatAddress({});
}

export function encodeAddress(request: AddressRequestMessage): Uint8Array {
  const { address, broadcast, label, prefixLength, scope, ifindex } = request;
  const isIpv6 = getFamily(address) === 6;
  const bytes = Buffer.from(addressToBytes(address));
  const valid = request.validSeconds ?? INFINITY_LIFE_TIME;
  const data = { family: isIpv6 ? AF_INET6 : AF_INET, prefixlen: prefixLength, scope: SCOPES[scope], index: ifindex };
  const attrs = {
    local: bytes,
    address: bytes,
    ...(broadcast === null ? {} : { broadcast: Buffer.from(addressToBytes(broadcast)) }),
    ...(label === null ? {} : { label }),
    // Skip duplicate address detection (RFC 4862). The VIP would be unusable during the detection, and VRRP has already
    // decided which router gets the address.
    ...(isIpv6 ? { flags: { nodad: true } as const } : {}),
    // Mark an IPv6 VIP as deprecated, so that the host does not use the VIP as a source address (RFC 6724 rule 3). IPv4
    // does not need this, because the host uses the interface's first address, which is not a VIP.
    cacheInfo: { ifaPrefered: isIpv6 ? 0 : valid, ifaValid: valid },
  };
  const out = new AttrStream();
  formatAddressMessage({ kind: 'address', data, attrs }, out);
  return Uint8Array.from(Buffer.concat(out.bufs));
}

/**
 * Decodes an interface address from an rtnetlink message.
 * @throws MalformedError if the message is invalid, or if the family is neither IPv4 nor IPv6
 */
export function decodeAddress(payload: Uint8Array): AddressMessage {
  const { data, attrs } = decodeBuffer(payload, parseAddressMessage);
  const family = decodeFamily(data.family);
  const flags = attrs.flags ?? data.flags ?? {};
  const { ifaValid, ifaPrefered, cstamp = 0, tstamp = 0 } = attrs.cacheInfo ?? {};
  return {
    ifindex: data.index ?? 0,
    family,
    // On a point-to-point link, IFA_LOCAL is the local address and IFA_ADDRESS is the peer's. An IPv6 address without a
    // peer has only IFA_ADDRESS.
    address: decodeIp(attrs.local ?? attrs.address, family),
    prefixLength: data.prefixlen ?? 0,
    scope: (Object.keys(SCOPES) as AddressScope[]).find((name) => SCOPES[name] === data.scope) ?? 'global',
    label: attrs.label ?? null,
    broadcast: attrs.broadcast === undefined ? null : decodeIp(attrs.broadcast, family),
    secondary: family === 4 && flags.secondary === true,
    tentative: flags.tentative === true,
    dadFailed: flags.dadfailed === true,
    validSeconds: decodeLifetime(ifaValid),
    preferredSeconds: decodeLifetime(ifaPrefered),
    createdCs: cstamp,
    updatedCs: tstamp,
  };
}

function decodeFamily(number: number | undefined): Family {
  if (number === AF_INET) return 4;
  if (number === AF_INET6) return 6;
  throw new MalformedError(`unknown address family ${number}`);
}

function decodeIp(bytes: Uint8Array | undefined, family: Family): Address {
  if (bytes === undefined) throw new MalformedError('the address attribute is missing');
  if (bytes.length !== (family === 4 ? 4 : 16)) {
    throw new MalformedError(`invalid IPv${family} address length: ${bytes.length} bytes`);
  }
  return addressFromBytes(bytes);
}

function decodeLifetime(seconds = INFINITY_LIFE_TIME): number | null {
  return seconds === INFINITY_LIFE_TIME ? null : seconds;
}
