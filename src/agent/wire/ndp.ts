/**
 * IPv6 neighbour discovery (RFC 4861). Encodes unsolicited neighbour advertisements (section 7.2.6, RFC 9568 section
 * 6.4.2) and duplicate address detection probes (RFC 4862 section 5.4.2) as complete Ethernet frames, and parses
 * received advertisements.
 *
 * ```
 * | destination MAC (6) | source MAC (6) | type 0x86dd |
 * | 6, class, flow (4) | payload length (2) | next header 58 | hop limit 255 | source (16) | destination (16) |
 * | type 135 or 136 | code 0 | checksum (2) | R S O flags (4) | target address (16) | options |
 * option: | 2: the target's MAC | length 1 | MAC (6) |
 * ```
 */
import { type Address, addressFromBytes, addressToBytes } from '../../model/address.ts';
import { Reader, Writer } from './byte-cursor.ts';
import { internetChecksum } from './checksum.ts';
import { formatMac } from './mac-address.ts';

const ALL_NODES = Uint8Array.from([0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]);
/**
 * The solicited-node multicast prefix ff02::1:ff00:0/104. The last three bytes are taken from the target address (RFC
 * 4291 section 2.7.1).
 */
const SOLICITED_NODE = Uint8Array.from([0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, 0, 0, 0]);
const UNSPECIFIED = new Uint8Array(16);
const ETHERTYPE_IPV6 = 0x86dd;
const ICMPV6 = 58;
const NEIGHBOUR_SOLICITATION = 135;
const NEIGHBOUR_ADVERTISEMENT = 136;
const ROUTER = 0x8000_0000;
const OVERRIDE = 0x2000_0000;
/** The type of the target link-layer address option. Option lengths are in units of 8 bytes. */
const TARGET_LINK_LAYER_ADDRESS = 2;
/**
 * The hop limit of neighbour discovery packets. Receivers drop a packet with a lower hop limit, because a router may
 * have forwarded that packet (RFC 4861 section 7.1.2).
 */
const HOP_LIMIT = 255;
/** The size of a solicitation or advertisement without options. */
const MESSAGE_BYTES = 24;

/**
 * Encodes an unsolicited neighbour advertisement. The Router and Override flags are set, and the Solicited flag is
 * clear. The source address is the VIP, which is already on the interface. keepalived sends the same bytes on a host
 * that forwards packets (vrrp_ndisc.c). On other hosts, keepalived clears the Router flag.
 * @param mac - the MAC of the sending interface, or the virtual MAC
 * @returns the complete frame of 86 bytes
 * @throws RangeError if `mac` is not 6 bytes long or `address` is not IPv6
 */
export function encodeNeighbourAdvertisement(mac: Uint8Array, address: Address): Uint8Array {
  const ip = validateAndGetIp(mac, address);
  const message = new Writer(32)
    .u8(NEIGHBOUR_ADVERTISEMENT)
    .u8(0)
    .u16(0)
    .u32(ROUTER + OVERRIDE)
    .bytes(ip)
    .u8(TARGET_LINK_LAYER_ADDRESS)
    .u8(1)
    .bytes(mac);
  return buildFrame(mac, ip, ALL_NODES, message);
}

/**
 * Encodes a duplicate address detection probe (RFC 4862 section 5.4.2). The probe asks who has an address but does not
 * claim that address. The host that has the address replies to all nodes. The probe has no options, so that neighbours
 * do not update their caches (RFC 4861 section 4.3).
 * @param mac - the MAC of the sending interface
 * @returns the complete frame of 78 bytes
 * @throws RangeError if `mac` is not 6 bytes long or `address` is not IPv6
 */
export function encodeDadSolicitation(mac: Uint8Array, address: Address): Uint8Array {
  const ip = validateAndGetIp(mac, address);
  const message = new Writer(MESSAGE_BYTES).u8(NEIGHBOUR_SOLICITATION).u8(0).u16(0).u32(0).bytes(ip);
  return buildFrame(
    mac,
    UNSPECIFIED,
    Uint8Array.from([...SOLICITED_NODE.subarray(0, 13), ...ip.subarray(13)]),
    message,
  );
}

export interface NeighbourClaim {
  readonly address: Address;
  /** The MAC address from the advertisement's link-layer address option, or null if that option is missing. */
  readonly mac: string | null;
}

/**
 * Parses a neighbour advertisement and validates it as in RFC 4861 section 7.1.2. The hop limit and checksum need the
 * IP header and are not checked here.
 * @param message - the ICMPv6 message, starting at its type field
 * @returns undefined for other or malformed messages
 */
export function parseNeighbourAdvertisement(message: Uint8Array): NeighbourClaim | undefined {
  if (message.length < MESSAGE_BYTES || message[0] !== NEIGHBOUR_ADVERTISEMENT || message[1] !== 0) return undefined;
  const target = message.subarray(8, MESSAGE_BYTES);
  const options = parseOptions(new Reader(message.subarray(MESSAGE_BYTES)));
  if (target[0] === 0xff || options === undefined) return undefined;
  const mac = options.find(({ type, bytes }) => type === TARGET_LINK_LAYER_ADDRESS && bytes.length === 6)?.bytes;
  return { address: addressFromBytes(target), mac: mac === undefined ? null : formatMac(mac) };
}

/**
 * Parses the options of a neighbour discovery message. Returns undefined if an option has length 0 or extends past the
 * end of the message.
 */
function parseOptions(reader: Reader): { readonly type: number; readonly bytes: Uint8Array }[] | undefined {
  const options = [];
  while (reader.remaining > 0) {
    if (reader.remaining < 8) return undefined;
    const [type, units] = [reader.u8(), reader.u8()];
    const length = units * 8 - 2;
    if (length < 0 || length > reader.remaining) return undefined;
    options.push({ type, bytes: reader.bytes(length) });
  }
  return options;
}

function validateAndGetIp(mac: Uint8Array, address: Address): Uint8Array {
  const ip = addressToBytes(address);
  if (mac.length !== 6) throw new RangeError(`a MAC address has 6 bytes, not ${mac.length}`);
  if (ip.length !== 16) throw new RangeError(`neighbour discovery is for IPv6, not for ${address}`);
  return ip;
}

/**
 * Builds the Ethernet frame for an ICMPv6 message. Fills in the checksum, which includes the pseudo-header (RFC 8200
 * section 8.1). Then adds the IPv6 header and the Ethernet multicast header (RFC 2464 section 7).
 */
function buildFrame(mac: Uint8Array, source: Uint8Array, destination: Uint8Array, message: Writer): Uint8Array {
  const pseudoHeader = new Writer(40).bytes(source).bytes(destination).u32(message.length).u32(ICMPV6).done();
  message.patchU16(2, internetChecksum(pseudoHeader, message.done()));
  const frame = new Writer(86).u16(0x3333).bytes(destination.subarray(12)).bytes(mac).u16(ETHERTYPE_IPV6);
  frame.u32(0x6000_0000).u16(message.length).u8(ICMPV6).u8(HOP_LIMIT).bytes(source).bytes(destination);
  return frame.bytes(message.done()).done();
}
