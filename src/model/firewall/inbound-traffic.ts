/** Describes packets that a firewall must accept. */

import type { Address, Family, Ports } from '../address.ts';

export function toTrafficPorts({ port, lastPort }: Ports): Pick<InboundTraffic, 'port' | 'lastPort'> {
  return { port: port === 0 ? null : port, ...(lastPort !== undefined && { lastPort }) };
}

export interface InboundTraffic {
  readonly family: Family;
  /**
   * The protocol of the traffic: tcp, udp, sctp, or one of the IP protocols vrrp (112), ipip (4), ipv6 (41), gre (47),
   * icmp (1) and icmpv6 (58).
   */
  readonly protocol: 'tcp' | 'udp' | 'sctp' | 'ipv6' | 'vrrp' | 'ah' | 'ipip' | 'gre' | 'icmp' | 'icmpv6';
  /** The port, or the message type for ICMP. null means all ports, or that the protocol has no ports. */
  readonly port: number | null;
  /** The end of a port range that starts at `port`. */
  readonly lastPort?: number;
  /**
   * Set if connection tracking sees only one direction of this traffic. Connection tracking then classifies some
   * packets as INVALID, especially FINs. The traffic must be accepted before any rule that drops INVALID packets.
   * Otherwise closed connections stay ESTABLISHED for 15 minutes, as tests have shown.
   */
  readonly halfSeen?: true;
  /** Set if the agent exempts the traffic from connection tracking, once it runs. */
  readonly untracked?: true;
  /**
   * Set for ICMP errors about the answers of a service. With `quotedPorts`, only errors about answers from these ports
   * may be exempt from connection tracking, because NAT needs it for the other errors to the same address.
   */
  readonly icmpError?: { readonly quotedPorts?: readonly [first: number, last: number] };
  /** Set for the traffic of a resync. A firewall that blocks it does not stop an apply. */
  readonly isResync?: true;
  /** Set for probes on a port of their own. They do not stop an apply either, because their source is only a guess. */
  readonly isCheck?: true;
  /** Set if the packets answer a request, so that none of them is a SYN. */
  readonly isReply?: true;
  /** The address or network of the peer that sends the traffic. Absent for traffic that anyone may send. */
  readonly source?: string;
  readonly destination?: Address;
  /** The ingress interface, if the traffic cannot arrive on another one. */
  readonly interface?: string;
  /**
   * The interface on which the traffic is expected, although it may arrive on another one. `usualInterface` gives the
   * name of the interface, and `usualAddress` gives one of its addresses.
   */
  readonly usualInterface?: string;
  readonly usualAddress?: Address;
  /**
   * Set for NAT replies, which the director forwards instead of receiving them itself. They come from the address or
   * network `from` and the source port `port`, and arrive on one of `interfaces`.
   */
  readonly forwarded?: { readonly from: string; readonly interfaces: readonly string[] };
  /** The service whose requests or replies these are. */
  readonly service?: string;
  /** Why the firewall must let these packets in, as shown to the operator. */
  readonly purpose: string;
}
