/** Values that lvsctl both writes into a host's firewall and reads back. */

/**
 * Expressions of the iptables match `u32` that give the source port of the packet in an ICMP error. They are written
 * as iptables prints them.
 */
export const QUOTED_PORT_EXPRESSIONS = {
  4: '0x0>>0x16&0x3c@0x8>>0x16&0x3c@0x8>>0x10',
  6: '0x58>>0x10',
} as const;

/** Exists while firewalld may have rules of lvsctl that are not permanent yet. A reboot removes both. */
export const FIREWALLD_PENDING_FILE = '/run/lvsctl-firewalld.pending';
