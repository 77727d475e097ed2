/**
 * ARP for IPv4 over Ethernet (RFC 826): encodes gratuitous ARP and ARP probes (RFC 5227), and parses the sender of
 * received frames.
 *
 * ```
 * | destination MAC (6) ff:ff:ff:ff:ff:ff | source MAC (6) | type 0x0806 |
 * | hardware 1 | protocol 0x0800 | 6 | 4 | operation 1 or 2 | sender MAC (6) | sender IP (4) | target MAC (6) | target IP (4) |
 * ```
 */
import { type Address, addressFromBytes, addressToBytes } from '../../model/address.ts';
import { Reader } from './byte-cursor.ts';
import { formatMac } from './mac-address.ts';

const BROADCAST = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff];
const ETHERTYPE_ARP = [0x08, 0x06];
/** The fixed start of an ARP message: hardware type Ethernet, protocol type IPv4, and the address lengths 6 and 4. */
const HARDWARE_AND_PROTOCOL = [0x00, 0x01, 0x08, 0x00, 0x06, 0x04];
const REQUEST = [0x00, 0x01];
const NO_MAC = [0, 0, 0, 0, 0, 0];
const NO_ADDRESS = [0, 0, 0, 0];
/**
 * The size of the Ethernet header plus the ARP message. The driver pads outgoing frames, and received frames may be
 * padded.
 */
const FRAME_BYTES = 42;

/**
 * Encodes a gratuitous ARP (RFC 5227 section 3, RFC 9568 section 8.1.2). This is a request with the VIP as both sender
 * and target, and with the broadcast address as target MAC. keepalived sends the same bytes (vrrp_arp.c), so any switch
 * or host that works with keepalived accepts this frame.
 * @param mac - the MAC of the sending interface, or the virtual MAC
 * @throws RangeError if `mac` is not 6 bytes long or `address` is not IPv4
 */
export function encodeGratuitousArp(mac: Uint8Array, address: Address): Uint8Array {
  const ip = validateAndGetIp(mac, address);
  return encodeRequest(mac, ip, BROADCAST, ip);
}

/**
 * Encodes an ARP probe (RFC 5227 section 2.1.1). The probe asks who has an address but does not claim that address, so
 * other hosts do not update their neighbour tables.
 * @param mac - the MAC of the sending interface
 * @throws RangeError if `mac` is not 6 bytes long or `address` is not IPv4
 */
export function encodeArpProbe(mac: Uint8Array, address: Address): Uint8Array {
  return encodeRequest(mac, NO_ADDRESS, NO_MAC, validateAndGetIp(mac, address));
}

/** The sender fields of an ARP message. In a probe, `address` is 0.0.0.0. */
export interface ArpSender {
  readonly mac: string;
  readonly address: Address;
}

/**
 * Parses the sender of an ARP request or reply. In both, the sender address counts as a claim to that address (RFC 5227
 * section 2.1.1).
 * @param frame - a complete frame, including the Ethernet header
 * @returns undefined if the frame is truncated or is not ARP for IPv4 over Ethernet
 */
export function parseArpSender(frame: Uint8Array): ArpSender | undefined {
  if (frame.length < FRAME_BYTES) return undefined;
  const reader = new Reader(frame);
  reader.skip(12);
  const fixed = reader.bytes(8);
  if (![...ETHERTYPE_ARP, ...HARDWARE_AND_PROTOCOL].every((byte, index) => fixed[index] === byte)) return undefined;
  const operation = reader.u16();
  if (operation !== 1 && operation !== 2) return undefined;
  return { mac: formatMac(reader.bytes(6)), address: addressFromBytes(reader.bytes(4)) };
}

function validateAndGetIp(mac: Uint8Array, address: Address): Uint8Array {
  const ip = addressToBytes(address);
  if (mac.length !== 6) throw new RangeError(`a MAC address has 6 bytes, not ${mac.length}`);
  if (ip.length !== 4) throw new RangeError(`ARP is for IPv4, not for ${address}`);
  return ip;
}

/** Encodes a broadcast ARP request of {@link FRAME_BYTES} bytes. */
function encodeRequest(
  mac: Uint8Array,
  sender: Iterable<number>,
  targetMac: Iterable<number>,
  target: Iterable<number>,
) {
  return Uint8Array.from([
    ...BROADCAST,
    ...mac,
    ...ETHERTYPE_ARP,
    ...HARDWARE_AND_PROTOCOL,
    ...REQUEST,
    ...mac,
    ...sender,
    ...targetMac,
    ...target,
  ]);
}
