/** What a plan says about each sysctl that lvsctl sets by itself. */

/** The first match is used. A null value matches any value, and `*` matches an interface name. */
const REASONS: readonly (readonly [key: string, value: string | null, reason: string])[] = [
  ['net.ipv4.ip_forward', '1', 'with NAT, the director must forward the replies of realservers'],
  ['net.ipv6.conf.all.forwarding', '1', 'with NAT, the director must forward the replies of realservers'],
  ['net.ipv4.conf.*.send_redirects', '0', 'ICMP redirects would let traffic bypass the director'],
  ['net.ipv4.conf.*.arp_ignore', '1', 'the host must not answer ARP for a VIP on lo'],
  ['net.ipv4.conf.*.arp_announce', '2', 'the host must not use a VIP as the source of ARP requests'],
  ['net.ipv4.conf.*.arp_filter', '0', 'the virtual MAC interface must be able to answer ARP'],
  ['net.ipv4.conf.*.promote_secondaries', '1', 'removing one address must not remove others in its subnet'],
  ['net.ipv4.conf.*.rp_filter', '2', 'replies may leave through a different interface'],
  [
    'net.ipv4.conf.*.accept_local',
    '1',
    'replies to checks with via: vip come from the VIP, so * must accept packets with a local source address',
  ],
  ['net.ipv4.tcp_mtu_probing', '1', 'NAT replies must find the MTU of a narrow path without ICMP'],
  ['net.ipv4.ip_local_port_range', '49152 60999', 'some routers drop BFD packets from lower ports'],
  ['net.ipv4.ping_group_range', '0 2147483647', 'commands in the sandbox must be able to run ping'],
  ['net.ipv6.conf.*.accept_ra', '0', 'the kernel must not derive IPv6 addresses from the virtual MAC'],
  ['net.ipv6.conf.*.autoconf', '0', 'the kernel must not derive IPv6 addresses from the virtual MAC'],
  ['net.ipv4.vs.conntrack', '1', 'source NAT and stateful firewall rules must see balanced connections'],
  ['net.ipv4.vs.conn_reuse_mode', '3', 'a client that reuses a source port must not reach a drained realserver'],
  [
    'net.ipv4.vs.expire_quiescent_template',
    '1',
    'persistent clients move away from a realserver that is drained or down',
  ],
  [
    'net.ipv4.vs.expire_quiescent_template',
    '0',
    'persistent clients stay on their realserver until persistence expires',
  ],
  [
    'net.ipv4.vs.expire_nodest_conn',
    '0',
    'open connections survive if a realserver is removed from IPVS and soon added again',
  ],
  ['net.ipv4.vs.expire_nodest_conn', '1', 'connections to a removed realserver are closed immediately'],
  [
    'net.ipv4.vs.backup_only',
    '0',
    'a BACKUP must keep forwarding, because it sends checks through IPVS and may be MASTER for another VIP',
  ],
  ['net.ipv4.vs.sloppy_tcp', '0', 'IPVS must create TCP connections only for SYN packets, except during a handover'],
  ['net.ipv4.vs.sloppy_tcp', '1', 'a router can move a TCP connection to a director that does not know it yet'],
  ['net.ipv4.vs.sloppy_sctp', '1', 'a router can move an SCTP association to a director that does not know it yet'],
  ['net.ipv4.vs.schedule_icmp', '1', 'an ICMP error can reach a director that does not know its connection yet'],
  ['net.ipv4.vs.sync_sock_size', null, 'with a larger buffer, fewer connection sync messages are lost under load'],
  ['net.ipv4.vs.sync_refresh_period', null, 'an active connection is synced again after this many seconds'],
  ['net.ipv4.vs.sync_threshold', '0 0', 'connections are synced by time, so that quiet ones survive a failover'],
  [
    'net.ipv4.vs.sync_threshold',
    null,
    'this value sets when a connection is first synced, and how often it is synced again',
  ],
];

/** Returns `; ` followed by the reason why lvsctl sets this sysctl, or an empty string if no reason is listed. */
export function explainSysctl(key: string, value: string): string {
  for (const [pattern, expectedValue, reason] of REASONS) {
    const [start = '', end] = pattern.split('*');
    const matches = end === undefined ? key === pattern : key.startsWith(start) && key.endsWith(end);
    if (!matches || (expectedValue !== null && expectedValue !== value)) continue;
    return `; ${reason.replace('*', key.slice(start.length, end === undefined ? undefined : -end.length))}`;
  }
  return '';
}
