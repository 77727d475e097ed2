/**
 * Warns if the IPVS connection table differs from the configured size, which cannot be changed while IPVS is loaded.
 */
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/** The caller adds the host name to each warning. */
export function listConnectionTableWarnings({ director }: DesiredHost, { connectionTable }: HostFacts): string[] {
  const desiredBits = director?.connectionTableBits ?? null;
  const { bits, builtIn } = connectionTable;
  if (desiredBits === null || bits === null || bits === desiredBits) return [];
  const remedy = builtIn
    ? `ip_vs is built into this kernel, which takes the size from its command line only: add ip_vs.conn_tab_bits=${desiredBits} there, and reboot`
    : `the size is fixed while ip_vs is loaded, and the next boot brings the new one: reboot`;
  return [
    `IPVS runs with a connection table of 2^${bits} buckets, and the topology asks for 2^${desiredBits}; ${remedy} this director once another one is MASTER (lvsctl failover); it serves as it is until then.`,
  ];
}
