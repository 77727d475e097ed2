/**
 * Computes the rules that firewalld needs for the required traffic. firewalld owns its table, so they are added with
 * firewall-cmd. There are three kinds:
 * - `zone`: a rich rule in the zone that gets the traffic.
 * - `policy`: a rich rule for forwarded NAT replies, to which zones do not apply.
 * - `direct`: a rule that exempts balanced connections from connection tracking. firewalld drops INVALID packets before
 *   any zone or policy sees them, which would lose every FIN and every NAT reply.
 */

import type { FirewallAcceptRule } from '../../../../model/firewall/accept-chains.ts';
import {
  assessPackets,
  type FirewallView,
  listArrivingPackets,
  needsRule,
  withStates,
} from '../../../../model/firewall/assess-traffic.ts';
import type { InboundTraffic } from '../../../../model/firewall/inbound-traffic.ts';
import { isFirewalld, type PacketFilter } from '../../../../model/firewall/packet-filter.ts';
import { listPackets, type Packet } from '../../../../model/firewall/packet-match.ts';
import { formatNotrackRule, formatRichRule } from '../../../../model/firewall/rule-text.ts';
import { matchRule, tracePacket } from '../../../../model/firewall/trace-packet.ts';
import { FIREWALLD_PROGRAM } from '../../desired/firewall-script.ts';

export const FIREWALLD_POLICY = 'lvsctl';

/** A rule that serves some traffic. It is needed if the traffic does not pass at present. */
export interface CandidateRule {
  readonly rule: FirewallAcceptRule;
  readonly isNeeded: boolean;
}

export function hasFirewalldPolicy(filters: readonly PacketFilter[]): boolean {
  const names = [`filter_FWD_policy_${FIREWALLD_POLICY}`, `filter_FWD_${FIREWALLD_POLICY}`, `FWD_${FIREWALLD_POLICY}`];
  return filters.some((filter) => isFirewalld(filter) && names.some((name) => Object.hasOwn(filter.chains, name)));
}

export function listFirewalldRules(filter: PacketFilter, traffic: InboundTraffic, host: FirewallView): CandidateRule[] {
  const toRule = (table: string, base: string, rule: string) => ({ program: FIREWALLD_PROGRAM, table, base, rule });
  const arriving = listArrivingPackets(traffic, host);
  const mustBeUntracked = listPackets(traffic, undefined).some(isInvalid);
  const packets = mustBeUntracked ? arriving.map((packet) => withStates(packet, ['untracked'])) : arriving;
  const isNeeded = needsRule(assessPackets(filter, traffic, packets));
  const places = traffic.forwarded
    ? [toRule('policy', FIREWALLD_POLICY, formatRichRule(traffic))]
    : listZones(filter, packets).map((zone) => toRule('zone', zone, formatRichRule(traffic)));
  const notrack = toRule('direct', `ipv${traffic.family}`, formatNotrackRule(traffic));
  return [
    ...places.map((rule) => ({ rule, isNeeded })),
    ...(mustBeUntracked ? [{ rule: notrack, isNeeded: arriving.some(isInvalid) }] : []),
  ];
}

/**
 * firewalld 2.0 to 2.4 applies no policy between interfaces that are in no zone (fw_policy.py, _ingress_egress_zone).
 * Returns the interfaces of forwarded traffic to which that applies.
 */
export function listUnzonedInterfaces(filter: PacketFilter, traffic: InboundTraffic): readonly string[] {
  const dispatch = filter.chains['filter_FORWARD_POLICIES'] ?? filter.chains['FORWARD_POLICIES'];
  if (!isFirewalld(filter) || dispatch === undefined) return [];
  const packets = listPackets(traffic, undefined);
  const isZoned = dispatch.some(
    (rule) => rule.conditions.length > 0 && packets.some((packet) => matchRule(rule, packet) !== false),
  );
  return isZoned ? [] : (traffic.forwarded?.interfaces ?? []);
}

function isInvalid({ names }: Packet): boolean {
  return names.state?.includes('invalid') ?? false;
}

/** Finds the zones by their chains. A policy has chains of the same form, but firewalld enters them from elsewhere. */
function listZones(filter: PacketFilter, packets: readonly Packet[]): string[] {
  const zones = packets
    .flatMap((packet) => tracePacket(filter, packet).jumps)
    .filter(({ from, to }) => Object.hasOwn(filter.chains, `${to}_allow`) && !/POLICIES_(pre|post)$/.test(from))
    .flatMap(({ to }) => /^(?:filter_)?IN_(?!policy_|allow-host-ipv6$)(.+)$/.exec(to)?.[1] ?? []);
  return [...new Set(zones)];
}
