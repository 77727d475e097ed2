/** Describes sample packets of the required traffic, and compares them with the conditions of firewall rules. */
import {
  type AddressRange,
  compareAddresses,
  getHostPrefix,
  isInNetwork,
  isMulticast,
  parseAddressRange,
} from '../address.ts';
import type { InboundTraffic } from './inbound-traffic.ts';
import type { Condition, NameField, PortRange, RangeField } from './packet-filter.ts';

/** Each field lists the values that the packet may have. null means that nothing is known about the field. */
export interface Packet {
  readonly names: Readonly<Record<NameField, readonly string[] | null>>;
  readonly ranges: Readonly<Record<RangeField, PortRange | null>>;
  /** `stranger` is a client that no rule names. */
  readonly source: AddressRange | 'stranger' | null;
  readonly destination: AddressRange | null;
  readonly tcpFlags: readonly string[];
}

/** The result of a comparison. undefined means that it depends on something that is not known. */
export type Match = boolean | undefined;

const ALL_PORTS: PortRange = [1, 65_535];
const FRAGMENTATION_NEEDED: PortRange = [4, 4];
const EPHEMERAL_PORTS: PortRange = [32_768, 65_535];

/**
 * Returns the packets that must all pass for the traffic to work.
 * @param ingress - the interface on which the traffic usually arrives, if that is known
 */
export function listPackets(traffic: InboundTraffic, ingress: string | undefined): Packet[] {
  const { family, protocol, forwarded, destination } = traffic;
  const source = traffic.source ?? forwarded?.from;
  const packet = {
    ranges: listRanges(traffic),
    source: source === undefined ? ('stranger' as const) : (parseAddressRange(source) ?? null),
    destination: destination === undefined ? null : { network: destination, prefixLength: getHostPrefix(destination) },
  };
  const names = {
    family: [`ipv${family}`],
    protocol: [protocol],
    inInterface: forwarded?.interfaces ?? (ingress === undefined ? null : [ingress]),
    outInterface: forwarded?.interfaces ?? [],
    destinationType: listDestinationTypes(traffic),
    extension: [],
  };
  return addUntrackedStages(traffic, listStages(traffic)).map(([state, ...tcpFlags]) => ({
    ...packet,
    names: { ...names, state: [state] },
    tcpFlags,
  }));
}

function listRanges({ protocol, port, lastPort, forwarded, isReply, icmpError }: InboundTraffic): Packet['ranges'] {
  const ports: PortRange = port === null ? ALL_PORTS : [port, lastPort ?? port];
  const isLinkOnly = protocol === 'vrrp' || protocol === 'ah' || (protocol === 'icmpv6' && !icmpError);
  return {
    sourcePort: forwarded ? ports : isReply ? ALL_PORTS : EPHEMERAL_PORTS,
    destinationPort: forwarded && isReply ? EPHEMERAL_PORTS : ports,
    icmpType: ports,
    icmpCode: protocol === 'icmp' ? FRAGMENTATION_NEEDED : [0, 0],
    quotedPort: icmpError?.quotedPorts ?? null,
    hopLimit: isLinkOnly ? [255, 255] : null,
  };
}

type Stage = readonly [state: string, ...flags: string[]];

/** The traffic must pass both before and after the agent has exempted it from connection tracking. */
function addUntrackedStages({ untracked }: InboundTraffic, stages: readonly Stage[]): readonly Stage[] {
  return untracked ? [...stages, ...stages.map(([, ...flags]): Stage => ['untracked', ...flags])] : stages;
}

/**
 * Returns the conntrack state and the TCP flags of each kind of packet. IPVS takes a packet before its conntrack entry
 * is confirmed, so conntrack judges every packet of a balanced connection as if it were the first one. An ACK is then
 * NEW, and a SYN-ACK or a FIN is INVALID (nf_conntrack_proto_tcp.c, tcp_conntracks). So is an ICMP error, because it
 * refers to no entry.
 */
function listStages({ protocol, halfSeen, isReply, forwarded, icmpError }: InboundTraffic): Stage[] {
  if (icmpError) return [[halfSeen ? 'invalid' : 'related']];
  if (forwarded && isReply && !halfSeen) return [['established', 'ack']];
  if (protocol !== 'tcp') return halfSeen && protocol === 'sctp' ? [['new'], ['invalid']] : [['new']];
  if (!halfSeen) return [['new', 'syn']];
  return [isReply ? ['invalid', 'syn', 'ack'] : ['new', 'syn'], ['new', 'ack'], ['invalid', 'fin', 'ack']];
}

function listDestinationTypes({ protocol, forwarded, destination, icmpError }: InboundTraffic): string[] {
  if (forwarded) return ['unicast'];
  if (protocol === 'icmpv6' && !icmpError) return ['local', 'multicast'];
  return destination !== undefined && isMulticast(destination) ? ['multicast'] : ['local'];
}

export function matchCondition(condition: Condition, packet: Packet): Match {
  const match = matchValues(condition, packet);
  return condition.isNegated && match !== undefined ? !match : match;
}

function matchValues(condition: Condition, packet: Packet): Match {
  switch (condition.field) {
    case 'unknown':
      return undefined;
    case 'source':
    case 'destination':
      return matchAddresses(condition.values, packet[condition.field]);
    case 'sourcePort':
    case 'destinationPort':
    case 'icmpType':
    case 'icmpCode':
    case 'quotedPort':
    case 'hopLimit':
      return matchRanges(condition.values, packet.ranges[condition.field]);
    case 'tcpFlags':
      return condition.mask.every((flag) => packet.tcpFlags.includes(flag) === condition.values.includes(flag));
    default:
      return matchNames(condition.values, packet.names[condition.field]);
  }
}

function matchNames(patterns: readonly string[] | null, candidates: readonly string[] | null): Match {
  if (patterns === null) return undefined;
  // No required traffic arrives on the loopback interface.
  if (candidates === null) return patterns.every((pattern) => pattern === 'lo') ? false : undefined;
  const matching = candidates.filter((name) =>
    patterns.some((pattern) => (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern)),
  );
  if (matching.length === 0) return false;
  return matching.length === candidates.length ? true : undefined;
}

function matchRanges(ranges: readonly PortRange[] | null, own: PortRange | null): Match {
  if (ranges === null || own === null) return undefined;
  if (ranges.some(([first, last]) => first <= own[0] && own[1] <= last)) return true;
  return ranges.some(([first, last]) => first <= own[1] && own[0] <= last) ? undefined : false;
}

function matchAddresses(ranges: readonly AddressRange[] | null, own: Packet['source']): Match {
  if (ranges?.some((range) => 'network' in range && range.prefixLength === 0)) return true;
  if (own === 'stranger') return false;
  if (ranges === null || own === null || !('network' in own)) return undefined;
  const { network, prefixLength } = own;
  const isSingle = prefixLength === getHostPrefix(network);
  const matches = ranges.map((range): Match => {
    if (!('network' in range))
      return isSingle
        ? compareAddresses(range.first, network) <= 0 && compareAddresses(network, range.last) <= 0
        : undefined;
    if (!isInNetwork(network, range.network, Math.min(prefixLength, range.prefixLength))) return false;
    return range.prefixLength <= prefixLength ? true : undefined;
  });
  return matches.includes(true) || (matches.includes(undefined) ? undefined : false);
}
