/**
 * A reference implementation of the packet checks in section 7.1 of RFC 9568 and RFC 3768, used as a test oracle. It is
 * independent of the production parser and validator, and as simple as possible: one rule per line, in any order.
 */
import { createHmac } from 'node:crypto';
import type { InstanceSetup } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import type { ReceivedPacket } from '../../../../src/agent/vrrp/protocol/packet-validation.ts';
import { addressToBytes } from '../../../../src/model/address.ts';

/** Additional requirements for signed advertisements. */
export interface SignatureRule {
  readonly keyId: number;
  readonly key: Uint8Array;
  readonly isRequired: boolean;
  readonly wallSeconds: number;
  readonly windowSeconds: number;
  /** Sequence number of the last accepted packet from the same source. */
  readonly last: bigint | null;
}

export function isValidPacket(setup: InstanceSetup, packet: ReceivedPacket, rule?: SignatureRule): boolean {
  const length = 8 + (packet.payload[3] ?? 0) * (setup.family === 4 ? 4 : 16) + (setup.version === 2 ? 8 : 0);
  const isSigned = rule !== undefined && packet.payload.length === length + 28;
  if (!isSigned) return rule?.isRequired !== true && isAdvertisement(setup, packet, packet.payload.length);
  return isAdvertisement(setup, packet, length) && hasValidSignature(packet, length, rule);
}

/**
 * draft-cassen-vrrp-auth-hmac: type 1, reserved bits zero, known key ID, valid HMAC, time within the window, increasing
 * sequence number.
 */
function hasValidSignature({ payload, source }: ReceivedPacket, length: number, rule: SignatureRule): boolean {
  const trailer = Buffer.from(payload.subarray(length));
  const address = addressToBytes(source);
  const covered = Buffer.concat([
    Buffer.from([address.length === 4 ? 4 : 6, (payload[0] ?? 0) >> 4, payload[1] ?? 0, 0]),
    Buffer.concat([address], 16),
    payload.subarray(0, 6),
    Buffer.alloc(2),
    payload.subarray(8, length),
    trailer.subarray(0, 12),
    Buffer.alloc(16),
  ]);
  const mac = createHmac('sha256', rule.key).update(covered).digest().subarray(0, 16);
  const [sequence, seconds] = [trailer.readBigUInt64BE(4), trailer.readUInt32BE(4) + trailer.readUInt16BE(8) / 65_536];
  return (
    trailer.readUInt32BE(0) === 0x0100_0000 + rule.keyId * 0x1_0000 &&
    mac.equals(trailer.subarray(12)) &&
    Math.abs(seconds - rule.wallSeconds) <= rule.windowSeconds &&
    (rule.last === null || sequence > rule.last)
  );
}

/** @param length - length of the VRRP message; the rest is the trailer, which the checksum covers only over IPv6 */
function isAdvertisement(setup: InstanceSetup, received: ReceivedPacket, length: number): boolean {
  const { source, destination, ttl } = received;
  const payload = received.payload.subarray(0, length);
  const summed = setup.family === 6 ? received.payload : payload;
  const byte = (index: number): number => payload[index] ?? -1;
  const { version, family } = setup;
  const rules = [
    // IP header: 5.1.1.3 and 5.1.2.3 for multicast. Unicast is not in the RFC and must come from a known peer.
    source !== setup.source,
    setup.transport === 'unicast' || (destination === setup.group && ttl === 255),
    setup.transport === 'multicast' || (destination !== setup.group && setup.peers.includes(source)),
    // 5.2.1 to 5.2.5: version and type, VRID, at least one address (not in RFC 3768), exact length.
    payload.length >= 8,
    byte(0) === version * 16 + 1,
    byte(1) === setup.vrid,
    version === 2 || byte(3) >= 1,
    payload.length === 8 + byte(3) * (family === 4 ? 4 : 16) + (version === 2 ? 8 : 0),
    // 5.2.8: version 2 has no pseudo-header. Version 3 requires one over IPv6 and allows both forms over IPv4.
    (family === 4 && onesSum(payload) === 0xffff) ||
      (version === 3 && onesSum(pseudoHeader(source, destination, summed.length), summed) === 0xffff),
    // 5.2.7 with erratum 8301: a non-zero interval. RFC 3768: exactly the configured interval.
    version === 2 ? byte(5) * 1000 === setup.advertIntervalMs : (byte(4) % 16) * 256 + byte(5) > 0,
    version === 3 || isAuthentic(setup.password, byte(4), payload.subarray(-8)),
    // Not in the RFC: a sender that the topology does not list must advertise one of our addresses.
    [...setup.peers, ...setup.neighbours].includes(source) || listsOwnAddress(setup, payload),
  ];
  return rules.every((holds) => holds);
}

function listsOwnAddress({ family, advertised }: InstanceSetup, payload: Uint8Array): boolean {
  const size = family === 4 ? 4 : 16;
  const listed = Array.from({ length: payload[3] ?? 0 }, (_, index) =>
    payload.subarray(8 + index * size, 8 + (index + 1) * size).join(),
  );
  return advertised.some((address) => listed.includes(addressToBytes(address).join()));
}

/** RFC 2338 section 5.3.6: type 0, or type 1 with the zero-padded password. */
function isAuthentic(password: string | null, type: number, data: Uint8Array): boolean {
  if (password === null) return type === 0;
  const expected = [...password.padEnd(8, '\0')].map((character) => character.charCodeAt(0));
  return type === 1 && expected.every((value, index) => value === data[index]);
}

/** The ones' complement sum of RFC 1071. It is 0xffff for data that contains a correct checksum. */
export function onesSum(...parts: readonly Uint8Array[]): number {
  let sum = 0;
  for (const part of parts) for (const [index, value] of part.entries()) sum += index % 2 === 0 ? value * 256 : value;
  while (sum > 0xffff) sum = (sum % 0x10000) + Math.floor(sum / 0x10000);
  return sum;
}

/** RFC 5798 section 5.2.8 for IPv4, RFC 8200 section 8.1 for IPv6. The field order does not affect the sum. */
export function pseudoHeader(
  source: ReceivedPacket['source'],
  destination: ReceivedPacket['destination'],
  length: number,
): Uint8Array {
  return Uint8Array.from([
    ...addressToBytes(source),
    ...addressToBytes(destination),
    0,
    112,
    length >> 8,
    length & 0xff,
  ]);
}
