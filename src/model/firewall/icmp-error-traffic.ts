/**
 * Lists the ICMP errors that a host must accept for its services. A router on a path with a small MTU sends them to the
 * VIP, and IPVS passes them on to the realserver. Without them, large answers never arrive (RFC 1191, RFC 8201).
 */
import type { InboundTraffic } from './inbound-traffic.ts';

/** "Destination unreachable", which includes "fragmentation needed", and "packet too big". */
const ERRORS = { 4: { protocol: 'icmp', port: 3 }, 6: { protocol: 'icmpv6', port: 2 } } as const;

/**
 * @param requests - the traffic that clients send to the services
 * @param translated - the addresses with connections that need their conntrack entry for NAT
 */
export function listIcmpErrorTraffic(
  requests: readonly InboundTraffic[],
  translated: ReadonlySet<string> = new Set(),
): InboundTraffic[] {
  const errors = requests.map(({ protocol: _protocol, port, lastPort, untracked: _untracked, ...request }) => {
    const isShared = request.halfSeen && request.destination !== undefined && translated.has(request.destination);
    return {
      ...request,
      ...ERRORS[request.family],
      icmpError: isShared && port !== null ? { quotedPorts: [port, lastPort ?? port] as const } : {},
      purpose: 'path MTU discovery',
    };
  });
  return [...new Map(errors.map((traffic) => [JSON.stringify(traffic), traffic])).values()];
}
