/** Chooses the size of the IPVS connection table, which cannot be changed while IPVS is loaded. */

import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { isKernelBefore } from './kernel-version.ts';

/** The reason is given with `connection_table_bits` in the topology's schema. */
const DEFAULT_BITS = 18;
/** Linux before 6.5 ignores a larger value and uses its default (ip_vs_conn.c, ip_vs_conn_init). */
const OLD_KERNEL_MAX_BITS = 20;

/** Returns the module parameter conn_tab_bits, or null to set none. */
export function chooseConnectionTableBits({ director }: DesiredHost, facts: HostFacts): number | null {
  if (!director?.usesIpvs) return null;
  const bits = director.connectionTableBits;
  // A larger table comes from the kernel or from the host's own settings, and the default must not shrink it.
  if (bits === null) return (facts.connectionTable.bits ?? 0) > DEFAULT_BITS ? null : DEFAULT_BITS;
  return bits > OLD_KERNEL_MAX_BITS && isKernelBefore(facts.system, [6, 5]) ? OLD_KERNEL_MAX_BITS : bits;
}

export function listConnectionTableWarnings(desired: DesiredHost, facts: HostFacts): Finding[] {
  const desiredBits = desired.director?.connectionTableBits ?? null;
  const { bits, builtIn } = facts.connectionTable;
  if (desiredBits === null || bits === desiredBits) return [];
  if (desiredBits > OLD_KERNEL_MAX_BITS && chooseConnectionTableBits(desired, facts) !== desiredBits)
    return [
      hostFinding(
        'host.hash_table_size',
        `the topology sets 2^${desiredBits} buckets for the IPVS connection table, but Linux ${facts.system.kernel} allows only 2^${OLD_KERNEL_MAX_BITS}, which it gets the next time ip_vs is loaded`,
        `For more, upgrade to Linux 6.5 or later, run lvsctl apply, and reboot.`,
      ),
    ];
  if (bits === null) return [];
  const remedy = builtIn
    ? `ip_vs is built into this kernel, so add ip_vs.conn_tab_bits=${desiredBits} to the kernel command line`
    : 'The size cannot change while ip_vs is loaded';
  return [
    hostFinding(
      'host.hash_table_size',
      `the IPVS connection table has 2^${bits} buckets, but the topology sets 2^${desiredBits}`,
      `${remedy}. To use the new size, make another director MASTER (lvsctl failover) and reboot this one. This director keeps working until then.`,
    ),
  ];
}
