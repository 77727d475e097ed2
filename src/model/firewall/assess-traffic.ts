/** Decides whether a firewall lets the required traffic pass. What lvsctl cannot decide is `unknown`, never `open`. */

import type { Address } from '../address.ts';
import type { InboundTraffic } from './inbound-traffic.ts';
import type { FilterRule, PacketFilter } from './packet-filter.ts';
import { listPackets, matchCondition, type Packet } from './packet-match.ts';
import type { FirewallFacts } from './parse-listing.ts';
import { matchRule, type Outcome, tracePacket } from './trace-packet.ts';

export interface FirewallView {
  readonly firewall: FirewallFacts;
  readonly network: { readonly addresses: readonly { readonly address: Address; readonly device: string }[] };
}

export interface Assessment {
  readonly traffic: InboundTraffic;
  /** `unknown` also covers traffic that is allowed only for listed clients or on some interfaces. */
  readonly verdict: 'open' | 'blocked' | 'unknown';
  /** Whether the traffic is dropped by a rule that matches the conntrack state INVALID. */
  readonly asInvalid: boolean;
  /** Whether the traffic is dropped unless a rule matches that lvsctl does not understand. */
  readonly isProbablyBlocked: boolean;
}

export function assessFilter(
  filter: PacketFilter,
  inbound: readonly InboundTraffic[],
  host: FirewallView,
): Assessment[] {
  return inbound
    .filter(
      ({ family, forwarded }) => filter.families.includes(family) && filter.hook === (forwarded ? 'forward' : 'input'),
    )
    .map((traffic) => assessPackets(filter, traffic, listArrivingPackets(traffic, host)));
}

export function assessPackets(filter: PacketFilter, traffic: InboundTraffic, packets: readonly Packet[]): Assessment {
  const usual = packets.map((packet) => tracePacket(filter, packet).outcomes);
  const isOpen = usual.every((outcomes) => outcomes.size === 1 && outcomes.has('accept'));
  const isBlocked = packets.some((packet) => !canPass(tracePacket(filter, widen(packet, traffic)).outcomes));
  return {
    traffic,
    verdict: isOpen ? 'open' : isBlocked ? 'blocked' : 'unknown',
    asInvalid: usual.some((outcomes) => outcomes.has('drop-invalid')),
    isProbablyBlocked: packets.some((packet) => !canPass(tracePacket(filter, packet, matchAsIntended).outcomes)),
  };
}

function canPass(outcomes: ReadonlySet<Outcome>): boolean {
  return outcomes.has('accept');
}

/**
 * Generalizes a sample packet to any client and, unless the interface is certain, to any interface. Traffic counts as
 * blocked only if even this packet cannot pass, because the firewall may allow exactly the clients that matter.
 */
function widen(packet: Packet, traffic: InboundTraffic): Packet {
  const isInterfaceCertain = traffic.interface !== undefined || traffic.forwarded !== undefined;
  return {
    ...packet,
    source: packet.source === 'stranger' ? null : packet.source,
    names: { ...packet.names, inInterface: isInterfaceCertain ? packet.names.inInterface : null },
  };
}

/**
 * Whether a rule is probably meant to match the packet. A rule that lvsctl does not understand is assumed to be for
 * other traffic. The exception is a rule that accepts the packet's destination port only from some sources or at a
 * limited rate. It counts as a match, because the operator wants that limit, and a rule from lvsctl would remove it.
 */
function matchAsIntended(rule: FilterRule, packet: Packet): boolean {
  const namesPort = rule.conditions.some(
    (condition) => condition.field === 'destinationPort' && matchCondition(condition, packet) === true,
  );
  if (rule.verdict !== 'accept' || !namesPort || packet.source !== 'stranger') return matchRule(rule, packet) === true;
  return matchRule(rule, { ...packet, source: null }) !== false;
}

/** Returns the packets of the traffic as the INPUT or FORWARD chain sees them. */
export function listArrivingPackets(traffic: InboundTraffic, host: FirewallView): Packet[] {
  const holder = host.network.addresses.find(({ address }) => address === traffic.usualAddress);
  return listPackets(traffic, traffic.interface ?? traffic.usualInterface ?? holder?.device).map((packet) => {
    const rawOutcomes = host.firewall.filters
      .filter(({ hook, families }) => hook === 'raw' && families.includes(traffic.family))
      .map((filter) => tracePacket(filter, packet).outcomes)
      .filter((outcomes) => outcomes.has('notrack'));
    if (rawOutcomes.length === 0) return packet;
    const isCertain = rawOutcomes.some((outcomes) => !canPass(outcomes));
    return withStates(packet, [...(isCertain ? [] : (packet.names.state ?? [])), 'untracked']);
  });
}

export function withStates(packet: Packet, state: readonly string[]): Packet {
  return { ...packet, names: { ...packet.names, state } };
}

/** Traffic from a known source gets a rule even if the verdict is unknown, because that rule allows only this source. */
export function needsRule({ traffic, verdict, isProbablyBlocked }: Assessment): boolean {
  return verdict !== 'open' && (isProbablyBlocked || traffic.source !== undefined || traffic.forwarded !== undefined);
}
