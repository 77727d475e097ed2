/**
 * Generates the file that records what each cluster needs on a host. The other managed files contain the union of these
 * needs. With this file, an apply of one cluster can keep the settings of the others without knowing their topologies.
 */
import type { ClusterShare } from './desired-host.ts';
import { formatRuleRecord } from './firewall-script.ts';
import { RECORD_MARK } from './managed-file.ts';
import { listNetworkRecords } from './network-records.ts';

/** Returns the content of the file, or an empty string if no cluster needs anything. */
export function renderSharesFile(shares: readonly ClusterShare[]): string {
  return shares
    .flatMap((share) => listShareRecords(share).map((record) => `${RECORD_MARK} for ${share.cluster} ${record}\n`))
    .join('');
}

function listShareRecords({ isDirector, placed, sysctls, virtualSysctls, modules, opened }: ClusterShare): string[] {
  return [
    ...(isDirector ? ['director'] : []),
    ...listNetworkRecords(placed),
    ...Object.entries(sysctls).map(([key, value]) => `sysctl ${key} ${value}`),
    ...Object.entries(virtualSysctls).map(([key, value]) => `virtual sysctl ${key} ${value}`),
    ...modules.map(({ name, required }) => `module ${name}${required ? '' : ' optional'}`),
    ...opened.map(formatRuleRecord),
  ];
}
