/** The explanation that a plan shows for each sysctl that lvsctl sets. Sysctls set only by the topology have none. */

/** The first matching entry is used. A null value matches any value, and `*` matches an interface name. */
const REASONS: readonly (readonly [key: string, value: string | null, reason: string])[] = [
  ['net.ipv4.ip_forward', '1', 'answers of NAT realservers pass this host'],
  ['net.ipv6.conf.all.forwarding', '1', 'answers of NAT realservers pass this host'],
  ['net.ipv4.conf.*.send_redirects', '0', 'who is told of a shorter way leaves the director out'],
  ['net.ipv4.conf.*.arp_ignore', '1', 'nobody else shall hear that a VIP on lo is here'],
  ['net.ipv4.conf.*.arp_announce', '2', 'no question about others shall be asked in the name of a VIP'],
  ['net.ipv4.conf.*.arp_filter', '0', 'else the interface with the virtual MAC would not answer'],
  ['net.ipv4.conf.*.promote_secondaries', '1', 'an address that goes takes no other one along'],
  ['net.ipv4.conf.*.rp_filter', '2', 'what comes in here may be answered by another interface'],
  [
    'net.ipv4.conf.*.accept_local',
    '1',
    "for answers to checks via: vip, which come from the VIP: packets that come in by * may then name this host's own addresses as their source",
  ],
  ['net.ipv6.conf.*.accept_ra', '0', 'no address shall be made of the virtual MAC'],
  ['net.ipv6.conf.*.autoconf', '0', 'no address shall be made of the virtual MAC'],
  ['net.ipv4.vs.conn_reuse_mode', '3', 'a source port that a client uses again leads to no drained realserver'],
  ['net.ipv4.vs.expire_quiescent_template', '1', 'persistent clients leave a realserver that is drained or down'],
  ['net.ipv4.vs.expire_quiescent_template', '0', 'persistent clients stay until their time is over'],
  ['net.ipv4.vs.expire_nodest_conn', '0', 'a realserver that is back soon finds its connections again'],
  ['net.ipv4.vs.expire_nodest_conn', '1', 'connections to a realserver that was removed are cut at once'],
  ['net.ipv4.vs.backup_only', '0', 'a director is MASTER for one address and BACKUP for another, and checks by both'],
  ['net.ipv4.vs.sloppy_tcp', '0', 'only a SYN opens a connection, but while a hand-over lasts'],
  ['net.ipv4.vs.sync_sock_size', null, 'a busy director misses less of what the other tells of its connections'],
  [
    'net.ipv4.vs.sync_threshold',
    null,
    'from which packet on the other director knows a connection, and how often it is told',
  ],
];

/** Returns `; ` followed by the reason, or an empty string if there is none. */
export function explainSysctl(key: string, value: string): string {
  for (const [pattern, expectedValue, reason] of REASONS) {
    const [start = '', end] = pattern.split('*');
    const matches = end === undefined ? key === pattern : key.startsWith(start) && key.endsWith(end);
    if (!matches || (expectedValue !== null && expectedValue !== value)) continue;
    return `; ${reason.replace('*', key.slice(start.length, end === undefined ? undefined : -end.length))}`;
  }
  return '';
}
