/** Converts between links and rtnetlink messages (rtnetlink(7)), using the codecs of the `netlink` package. */
import {
  formatInfo,
  formatLinkProtocolInfoInet6,
  formatMacvlan,
  In6AddrGenMode,
  type LinkAttrs,
  parseInfo,
  parseMacvlan,
} from 'netlink/dist/rt/ifla.js';
import { formatLinkMessage, type Link, MessageType, parseLink } from 'netlink/dist/rt/structs.js';
import {
  AttrStream,
  formatAttribute,
  getObject,
  getString,
  getU32,
  putMap,
  putU32,
  type StreamData,
} from 'netlink/dist/structs.js';
import { MalformedError } from './byte-cursor.ts';
import { align } from './host-byte-order.ts';
import { formatMac } from './mac-address.ts';
import { decodeBuffer } from './wrap-decoder-errors.ts';

export const RTM_NEWLINK: number = MessageType.NEWLINK;
export const RTM_DELLINK: number = MessageType.DELLINK;
export const RTM_GETLINK: number = MessageType.GETLINK;

const AF_INET = 2;
const AF_INET6 = 10;
/** The size of struct ifinfomsg. */
const HEADER_BYTES = 16;

/** The types of link attributes (IFLA_* in uapi/linux/if_link.h). */
const IFLA = { address: 1, ifname: 3, mtu: 4, link: 5, linkinfo: 18, ifalias: 20 } as const;
const IFLA_INET_CONF = 1;
const MACVLAN_MODE_VEPA = 2;

/** Per-link IPv4 settings (IPV4_DEVCONF_* in uapi/linux/ip.h), by their names under net.ipv4.conf. */
const IPV4_SETTINGS = { rp_filter: 8, arp_filter: 13, arp_ignore: 19 } as const;

export type Ipv4Settings = Readonly<Partial<Record<keyof typeof IPV4_SETTINGS, number>>>;

export interface LinkMessage {
  readonly index: number;
  readonly name: string;
  /** Whether the link is administratively up (IFF_UP). */
  readonly up: boolean;
  /** Whether the link is operational: it is up, has a carrier, and is not dormant (IFF_RUNNING). */
  readonly running: boolean;
  /** Whether the link has a carrier (IFF_LOWER_UP). */
  readonly carrier: boolean;
  /** The MAC address, such as `02:00:00:00:00:01`. Empty if the link has no Ethernet address. */
  readonly mac: string;
  readonly mtu: number;
  /** The link's description (IFLA_IFALIAS), or an empty string. */
  readonly alias: string;
  /** The parent interface and mode of a macvlan, or null for other links. */
  readonly macvlan: { readonly baseIndex: number; readonly isVepa: boolean } | null;
}

/**
 * Encodes a request that lists all links. The request has a complete header filled with zeros, because the kernel's
 * strict checking requires this header.
 */
export function encodeLinkDump(): Uint8Array {
  return encodeLink({}, {});
}

/**
 * Decodes a link from an rtnetlink message.
 * @throws MalformedError
 */
export function decodeLink(payload: Uint8Array): LinkMessage {
  return decodeBuffer(payload, (buffer) => {
    const { index = 0, flags = {} } = parseLink(buffer.subarray(0, HEADER_BYTES));
    const attrs = parseUsedAttributes(buffer.subarray(HEADER_BYTES));
    if (attrs.ifname === undefined) throw new MalformedError('the link name attribute is missing');
    return {
      index,
      name: attrs.ifname,
      up: flags.up === true,
      running: flags.running === true,
      carrier: flags.lowerUp === true,
      mac: decodeMac(attrs.address),
      mtu: attrs.mtu ?? 0,
      alias: attrs.ifalias ?? '',
      macvlan: decodeMacvlan(attrs),
    };
  });
}

/**
 * Parses only the link attributes that the agent uses. The function parseLinkAttrs of the `netlink` package is not
 * used, because it also validates statistics, SR-IOV and XDP attributes. An unexpected layout in one of those
 * attributes, on any link of the host, would make the listing of all links fail.
 */
function parseUsedAttributes(buffer: Buffer): LinkAttrs {
  return getObject<LinkAttrs>(buffer, {
    [IFLA.address]: (address, attrs) => Object.assign(attrs, { address }),
    [IFLA.ifname]: (data, attrs) => Object.assign(attrs, { ifname: getString(data) }),
    [IFLA.mtu]: (data, attrs) => Object.assign(attrs, { mtu: getU32(data) }),
    [IFLA.link]: (link, attrs) => Object.assign(attrs, { link }),
    [IFLA.linkinfo]: (linkinfo, attrs) => Object.assign(attrs, { linkinfo }),
    [IFLA.ifalias]: (data, attrs) => Object.assign(attrs, { ifalias: getString(data) }),
  });
}

/**
 * Returns the MAC address of a link, or an empty string if the link has no Ethernet address. For example, the address
 * attribute of a tunnel contains an IP address, and that of the loopback contains zeros.
 */
function decodeMac(bytes: Uint8Array | undefined): string {
  if (bytes?.length !== 6 || bytes.every((byte) => byte === 0)) return '';
  return formatMac(bytes);
}

/**
 * Returns the parent interface and the mode of a macvlan, or null for other links. The kernel's message about a deleted
 * link may lack the mode and the parent.
 */
function decodeMacvlan({ linkinfo, link }: LinkAttrs): LinkMessage['macvlan'] {
  const info = linkinfo === undefined ? undefined : parseInfo(linkinfo);
  if (info?.kind !== 'macvlan') return null;
  const mode = info.data === undefined ? undefined : parseMacvlan(info.data).mode;
  return { baseIndex: link === undefined ? 0 : getU32(link), isVepa: mode === MACVLAN_MODE_VEPA };
}

export interface MacvlanRequest {
  readonly name: string;
  readonly baseIndex: number;
  /** The MAC address of the new interface, such as `00:00:5e:00:01:33`. */
  readonly mac: string;
}

/**
 * Encodes a request to create a macvlan interface in VEPA mode. The new interface is down. VEPA is the only
 * non-bridging mode in which the parent interface receives the frames that another MASTER sends from the same virtual
 * MAC. In private mode the kernel assumes that the macvlan itself sent those frames (drivers/net/macvlan.c,
 * macvlan_handle_frame). Two MASTERs would then never detect each other.
 */
export function encodeMacvlan({ name, baseIndex, mac }: MacvlanRequest): Uint8Array {
  const address = Buffer.from(mac.replaceAll(':', ''), 'hex');
  const data = concatenate(formatMacvlan({ mode: MACVLAN_MODE_VEPA }));
  const linkinfo = concatenate(formatInfo({ kind: 'macvlan', data }));
  return encodeLink({}, { ifname: name, link: putU32(baseIndex), address, linkinfo });
}

export function encodeDummy(name: string): Uint8Array {
  return encodeLink({}, { ifname: name, linkinfo: concatenate(formatInfo({ kind: 'dummy' })) });
}

/**
 * Encodes a request to set the description (alias) of a link. The request identifies the link by name, because the
 * index of a newly created link is not known yet.
 */
export function encodeAlias(name: string, alias: string): Uint8Array {
  return encodeLink({}, { ifname: name, ifalias: alias });
}

export function encodeIpv4Settings(name: string, settings: Ipv4Settings): Uint8Array {
  const values = new Map(
    Object.entries(settings).map(([key, value]) => [IPV4_SETTINGS[key as keyof Ipv4Settings], value]),
  );
  const data = concatenate(putMap(values, putU32));
  // Format this attribute explicitly as nested. Strict validation in the kernel requires NLA_F_NESTED, but the typed
  // formatters of the `netlink` package never set this flag.
  const conf = concatenate(formatAttribute({ type: IFLA_INET_CONF, nested: true, data }));
  return encodeLink({}, { ifname: name, afSpec: new Map([[AF_INET, conf]]) });
}

/** Encodes a request that stops the kernel from generating a link-local IPv6 address for the link. */
export function encodeNoIpv6Address(name: string): Uint8Array {
  const inet6 = concatenate(formatLinkProtocolInfoInet6({ addrGenMode: In6AddrGenMode.NONE }));
  return encodeLink({}, { ifname: name, afSpec: new Map([[AF_INET6, inet6]]) });
}

export function encodeUp(name: string, up: boolean): Uint8Array {
  return encodeLink({ flags: up ? { up } : {}, change: { up: true } }, { ifname: name });
}

/**
 * Encodes a request to delete a link. The request identifies the link by index, so that a newer link with the same name
 * is not deleted.
 */
export function encodeLinkRemoval(index: number): Uint8Array {
  return encodeLink({ index }, {});
}

function encodeLink(data: Link, attrs: LinkAttrs): Uint8Array {
  return Uint8Array.from(concatenate((out) => formatLinkMessage({ kind: 'link', data, attrs }, out)));
}

/**
 * Serializes the output of a formatter of the `netlink` package, and pads the result to a multiple of 4 bytes. The
 * padding is needed because the package omits it after the last attribute.
 */
function concatenate(data: StreamData): Buffer {
  const out = new AttrStream();
  out.emit(data);
  const bytes = Buffer.concat(out.bufs);
  return Buffer.concat([bytes], align(bytes.length));
}
