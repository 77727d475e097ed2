/**
 * Validates received packets as in RFC 9568 section 7.1 and RFC 3768 section 7.1, in the order of keepalived's
 * vrrp_check_packet. A dropped packet is counted by reason. It affects the VRRP state only if its signature proves that
 * the sender is alive.
 */

import { type Address, getFamily } from '../../../model/address.ts';
import type { HmacKey } from '../../../model/config/hmac-key.ts';
import { type Advertisement, type ParseProblem, parseAdvertisement } from '../../wire/vrrp.ts';
import { splitTrailer } from '../../wire/vrrp-hmac.ts';
import type { Authenticity, HmacDropReason, SignedMessage } from './hmac-verification.ts';
import type { InstanceSetup } from './instance-setup.ts';
import { advertisesOwnVip, isConfiguredPeer } from './peers.ts';
import type { SenderState } from './replay-protection.ts';
import { getAuthentication } from './state-transitions.ts';

export type DropReason =
  | ParseProblem
  | HmacDropReason
  | 'ttl'
  | 'transport'
  | 'own-source'
  | 'unknown-source'
  | 'unrelated-router'
  | 'authentication-type'
  | 'password'
  | 'ah-replayed'
  | 'version-mismatch'
  | 'interval-mismatch';

export interface ReceivedPacket {
  readonly payload: Uint8Array;
  readonly source: Address;
  readonly destination: Address;
  readonly ttl: number;
}

export type Acceptance =
  | {
      readonly verdict: 'accepted';
      readonly instance: string;
      readonly advertisement: Advertisement;
      readonly notes: readonly string[];
      /** Present if the instance uses HMAC: the sender's updated state and the key that it used. */
      readonly signed?: { readonly sender: SenderState | undefined; readonly key: HmacKey | null };
    }
  | {
      readonly verdict: 'dropped';
      readonly instance: string;
      readonly reason: DropReason;
      /**
       * The timestamp was rejected, but the signature proves that a sender with the key is alive. See
       * hmac-verification.ts.
       */
      readonly isAlive?: true;
      readonly sender?: SenderState;
      /** The advertisement, if the packet could be parsed. It is used to report unknown routers. */
      readonly advertisement?: Advertisement;
    }
  /** The packet is not for a local instance: it has another VRID, or is too damaged to read the VRID. */
  | { readonly verdict: 'foreign'; readonly reason: DropReason | 'vrid' };

/** Verifies a packet's HMAC. Returns undefined if the instance does not use HMAC. */
export type Authenticate = (instance: string, signed: SignedMessage) => Authenticity | undefined;

/**
 * Validates a received packet and finds the instance that it is for. Never throws.
 * @param setups - the settings of the instances that use the socket that received the packet
 * @param isFormerSender - whether the instance's last accepted advertisement came from the packet's source
 */
export function acceptPacket(
  packet: ReceivedPacket,
  setups: readonly InstanceSetup[],
  authenticate: Authenticate = () => undefined,
  isFormerSender: (instance: string) => boolean = () => false,
): Acceptance {
  const { message, trailer } = splitTrailer(packet.payload, getFamily(packet.source));
  const parsed = parseAdvertisement(message, packet, trailer ?? undefined);
  const vrid = parsed.ok ? parsed.advertisement.vrid : parsed.vrid;
  const setup = setups.find((candidate) => candidate.vrid === vrid);
  if (setup === undefined)
    return { verdict: 'foreign', reason: parsed.ok || vrid !== undefined ? 'vrid' : parsed.problem };
  const envelope = checkIpHeader(packet, setup);
  if (!parsed.ok) return { verdict: 'dropped', instance: setup.name, reason: envelope ?? parsed.problem };
  const { advertisement } = parsed;
  const signed = { message, trailer, source: packet.source };
  const result =
    envelope === undefined
      ? validateAdvertisement(advertisement, signed, setup, authenticate)
      : ({ verdict: 'dropped', instance: setup.name, reason: envelope } as const);
  if (result.verdict === 'dropped') return { ...result, advertisement };
  // A director that advertises from its link-local address is not in the configuration. When a change replaces all
  // VIPs, only its earlier advertisements identify it.
  const isPeer = isConfiguredPeer(setup, packet.source) || (setup.unnamed > 0 && isFormerSender(setup.name));
  // Extension: a router with other VIPs is ignored. If it won the election, no host would hold this instance's VIPs.
  if (isPeer || advertisesOwnVip(setup, advertisement)) return result;
  return { verdict: 'dropped', instance: setup.name, reason: 'unrelated-router', advertisement };
}

/** Checks the signature and content of a packet whose IP header is valid. */
function validateAdvertisement(
  advertisement: Advertisement,
  signed: SignedMessage,
  setup: InstanceSetup,
  authenticate: Authenticate,
): Acceptance {
  const instance = setup.name;
  const authenticity = authenticate(instance, signed);
  // If the instance does not use HMAC, a packet with an HMAC trailer is dropped as too long.
  if (authenticity === undefined && signed.trailer !== null) return { verdict: 'dropped', instance, reason: 'length' };
  if (authenticity?.authentic === false) return dropUnauthenticated(instance, authenticity);
  const problem = checkContent(advertisement, setup);
  if (problem !== undefined) return { verdict: 'dropped', instance, reason: problem };
  const notes = listMismatchWarnings(advertisement, setup);
  if (authenticity === undefined) return { verdict: 'accepted', instance, advertisement, notes };
  const { sender, key } = authenticity;
  return {
    verdict: 'accepted',
    instance,
    advertisement,
    notes: [...notes, ...authenticity.notes],
    signed: { sender, key },
  };
}

function dropUnauthenticated(
  instance: string,
  { reason, isAlive, sender }: Extract<Authenticity, { authentic: false }>,
): Acceptance {
  return {
    verdict: 'dropped',
    instance,
    reason,
    ...(isAlive ? { isAlive } : {}),
    ...(sender === undefined ? {} : { sender }),
  };
}

/**
 * Checks the addresses and the TTL of a packet. A multicast packet must have TTL 255, which proves that it has not
 * crossed a router (RFC 9568 section 5.1.1.3). Unicast packets may be routed, but must come from a known peer.
 */
function checkIpHeader(packet: ReceivedPacket, setup: InstanceSetup): DropReason | undefined {
  const multicast = packet.destination === setup.group;
  if (multicast !== (setup.transport === 'multicast')) return 'transport';
  if (multicast && packet.ttl !== 255) return 'ttl';
  if (packet.source === setup.source) return 'own-source';
  if (setup.transport === 'unicast' && !setup.peers.includes(packet.source)) return 'unknown-source';
  return undefined;
}

/**
 * Checks the fields of an advertisement. Version 2 rejects an interval that differs from the local one (RFC 3768
 * section 7.1). Version 3 uses the MASTER's interval (RFC 9568 section 6.1).
 */
function checkContent(advertisement: Advertisement, setup: InstanceSetup): DropReason | undefined {
  if (advertisement.version !== setup.version) return 'version-mismatch';
  if (setup.version === 3) return undefined;
  const { type, data } = getAuthentication(setup);
  if (advertisement.authentication?.type !== type) return 'authentication-type';
  if (data !== '' && advertisement.authentication.data !== data) return 'password';
  return advertisement.advertIntervalMs === setup.advertIntervalMs ? undefined : 'interval-mismatch';
}

/**
 * Returns warnings about an accepted packet. RFC 9568 section 7.1 treats different addresses or intervals as
 * configuration errors to be logged. Erratum 8298 does the same for a second address owner, which would otherwise never
 * be noticed.
 */
function listMismatchWarnings(advertisement: Advertisement, setup: InstanceSetup): string[] {
  const theirs = [...advertisement.addresses].sort().join(' ');
  const ours = [...setup.advertised].sort().join(' ');
  return [
    ...(theirs === ours ? [] : [`the peer advertises VIPs ${theirs}, but the local VIPs are ${ours}`]),
    ...(advertisement.advertIntervalMs === setup.advertIntervalMs
      ? []
      : [
          `the peer's advertisement interval is ${advertisement.advertIntervalMs} ms, but the local one is ${setup.advertIntervalMs} ms`,
        ]),
    ...(advertisement.priority === 255 && setup.basePriority === 255
      ? ['the peer also has priority 255; only one router may be the address owner']
      : []),
  ];
}
