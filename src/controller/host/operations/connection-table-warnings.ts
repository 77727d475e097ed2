/**
 * Warns if the size of the IPVS connection table differs from the configured size. The size cannot be changed while
 * IPVS is loaded.
 */
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/**
 * Returns a warning if the IPVS connection table does not have the configured size. The caller adds the host name to
 * the warning.
 */
export function listConnectionTableWarnings({ director }: DesiredHost, { connectionTable }: HostFacts): string[] {
  const desiredBits = director?.connectionTableBits ?? null;
  const { bits, builtIn } = connectionTable;
  if (desiredBits === null || bits === null || bits === desiredBits) return [];
  const remedy = builtIn
    ? `ip_vs is built into this kernel, so add ip_vs.conn_tab_bits=${desiredBits} to the kernel command line`
    : 'The size cannot change while ip_vs is loaded';
  return [
    `the IPVS connection table has 2^${bits} buckets, but the topology sets 2^${desiredBits}. ${remedy}. To use the new size, make another director MASTER (lvsctl failover) and reboot this one. This director keeps working until then.`,
  ];
}
