/** Writes the required traffic as text for an operator, and as rules for iptables, nftables and firewalld. */

import { QUOTED_PORT_EXPRESSIONS } from '../firewall-constants.ts';
import type { InboundTraffic } from './inbound-traffic.ts';

const PROTOCOL_NUMBERS: Readonly<Record<string, string>> = { vrrp: '112', ah: '51', ipip: '4', ipv6: '41', gre: '47' };

export function describeTraffic(traffic: InboundTraffic): string {
  const { protocol, port, lastPort, source, interface: ingress, forwarded, purpose } = traffic;
  if (protocol === 'icmp') return `ICMP type ${port} (${purpose})`;
  if (protocol === 'icmpv6') return `ICMPv6 type ${port} (${purpose})`;
  const number = PROTOCOL_NUMBERS[protocol];
  const ports = port === null ? protocol : `${protocol} port ${formatRange(port, lastPort, '–')}`;
  const what = number === undefined ? ports : `protocol ${number}`;
  if (forwarded) return `forwarded traffic from ${forwarded.from} ${what} (${purpose})`;
  if (source !== undefined) return `${what} from ${source} (${purpose})`;
  return `${what}${ingress === undefined ? '' : ` on ${ingress}`} (${purpose})`;
}

/** @param program - `nft`, or a variant of iptables */
export function formatAcceptRule(program: string, traffic: InboundTraffic): string {
  return program === 'nft' ? `${formatNftMatch(traffic)} accept` : `${formatIptablesMatch(traffic)} -j ACCEPT`;
}

function formatIptablesMatch({
  protocol,
  port,
  lastPort,
  forwarded,
  source = forwarded?.from,
}: InboundTraffic): string {
  if (protocol === 'icmp') return `-p icmp --icmp-type ${port}`;
  if (protocol === 'icmpv6') return `-p ipv6-icmp --icmpv6-type ${port}`;
  const ports = port === null ? '' : ` ${forwarded ? '--sport' : '--dport'} ${formatRange(port, lastPort, ':')}`;
  return `${source === undefined ? '' : `-s ${source} `}-p ${PROTOCOL_NUMBERS[protocol] ?? protocol}${ports}`;
}

function formatNftMatch(traffic: InboundTraffic): string {
  const { family, protocol, port, lastPort, forwarded, source = forwarded?.from } = traffic;
  if (protocol === 'icmp' || protocol === 'icmpv6') return `${protocol} type ${port}`;
  const what =
    port === null
      ? `meta l4proto ${PROTOCOL_NUMBERS[protocol] ?? protocol}`
      : `${protocol} ${forwarded ? 'sport' : 'dport'} ${formatRange(port, lastPort)}`;
  return `${source === undefined ? '' : `${family === 6 ? 'ip6' : 'ip'} saddr ${source} `}${what}`;
}

/** firewalld's names. Type 3 is the only one of IPv4. */
const ICMP_NAMES: Readonly<Record<number, string>> = {
  2: 'packet-too-big',
  3: 'destination-unreachable',
  135: 'neighbour-solicitation',
  136: 'neighbour-advertisement',
};

/** Returns a rule in the language of firewalld.richlanguage(5). */
export function formatRichRule(traffic: InboundTraffic): string {
  const { family, protocol, port, lastPort, forwarded, source = forwarded?.from } = traffic;
  const from = source === undefined ? '' : ` source address=${source}`;
  const what =
    port === null
      ? `protocol value=${PROTOCOL_NUMBERS[protocol] ?? protocol}`
      : protocol === 'icmp' || protocol === 'icmpv6'
        ? `icmp-type name=${ICMP_NAMES[port]}`
        : `${forwarded ? 'source-port' : 'port'} port=${formatRange(port, lastPort)} protocol=${protocol}`;
  // Without a priority, the rule would come after the ICMP blocks of the zone.
  return `rule${traffic.icmpError ? ' priority=-1' : ''} family=ipv${family}${from} ${what} accept`;
}

/**
 * Returns an iptables rule for the raw table that exempts the traffic from connection tracking. The replies to the
 * director's own health checks come from the same realserver port as forwarded replies, and must stay tracked.
 */
export function formatNotrackRule(traffic: InboundTraffic): string {
  const destination = traffic.destination === undefined ? '' : `-d ${traffic.destination} `;
  const notLocal = traffic.forwarded ? ' -m addrtype ! --dst-type LOCAL' : '';
  const ports = traffic.icmpError?.quotedPorts;
  const quoted = ports ? ` -m u32 --u32 ${QUOTED_PORT_EXPRESSIONS[traffic.family]}=${formatRange(...ports, ':')}` : '';
  return `${destination}${formatIptablesMatch(traffic)}${quoted}${notLocal} -j CT --notrack`;
}

function formatRange(first: number, last = first, separator = '-'): string {
  return first === last ? String(first) : `${first}${separator}${last}`;
}
