/** Finds the settings that two clusters cannot both have on one host. */

import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { ClusterShare, DesiredHost, GreDevice } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { listAddresses, listOtherShares, UNNAMED_CLUSTER } from './cluster-shares.ts';

/** Returns one message for each conflict with another cluster on the host, without the host name. */
export function findShareConflicts(desired: DesiredHost, facts: HostFacts): Finding[] {
  return listOtherShares(desired, facts).flatMap((other) =>
    [findSysctlConflicts, findGreConflicts, findReturnRouteConflicts, findDirectorConflicts]
      .flatMap((find) => find(desired, other))
      .map(([cause, fix]) =>
        hostFinding('host.conflict', `cluster ${other.cluster} also uses this host, and ${cause}`, fix),
      ),
  );
}

type Conflict = [cause: string, fix?: string];

function findSysctlConflicts({ sysctls }: DesiredHost, other: ClusterShare): Conflict[] {
  return Object.entries(sysctls)
    .filter(([key, value]) => Object.hasOwn(other.sysctls, key) && other.sysctls[key] !== value)
    .map(([key, value]) => [
      `needs ${key} = ${other.sysctls[key]}, but this topology needs ${value}`,
      'Set the sysctl in only one topology, or use another host.',
    ]);
}

function findGreConflicts({ placed: { gre } }: DesiredHost, { placed: { gre: other } }: ClusterShare): Conflict[] {
  if (gre === null || other === null || formatGre(gre) === formatGre(other)) return [];
  return [
    [
      `needs ${formatGre(other)}, but this topology needs ${formatGre(gre)}`,
      'A host has one GRE device: use the same settings, or another tunnel type.',
    ],
  ];
}

function formatGre({ local, checksum }: GreDevice): string {
  return `GRE to ${local} ${checksum ? 'with' : 'without'} checksums`;
}

function findReturnRouteConflicts({ placed }: DesiredHost, share: ClusterShare): Conflict[] {
  const [own, other] = [placed.returnRoute, share.placed.returnRoute];
  if (own === null || other === null || (own.rip === other.rip && own.via === other.via)) return [];
  return [
    [
      `sends NAT replies from ${other.rip} via ${other.via}, but this topology sends them from ${own.rip} via ${own.via}`,
      'A host has one return route: use mode dr or tun in one of the clusters.',
    ],
  ];
}

function findDirectorConflicts({ director }: DesiredHost, other: ClusterShare): Conflict[] {
  if (director === null) return [];
  if (other.isDirector) return [['has it as a director', 'A host can be the director of only one cluster.']];
  return director.vips
    .filter(({ address }) => other.placed.vips.some((vip) => vip.address === address))
    .map(({ address }) => [`needs ${address} on it as a realserver, so it cannot hold that VIP as a director.`]);
}

/** Warns of settings from release 0.1.0 that no cluster has taken over, because they may be obsolete. */
export function listUnnamedShareWarnings(desired: DesiredHost, facts: HostFacts): Finding[] {
  return listOtherShares(desired, facts)
    .filter(({ cluster }) => cluster === UNNAMED_CLUSTER)
    .map(({ placed }) =>
      hostFinding(
        'host.left_over',
        `lvsctl 0.1.0 configured this host for ${listAddresses(placed).join(', ')}, which cluster ${desired.cluster} does not use, so these settings are kept`,
        `If no other cluster needs them, run lvsctl apply --limit ${desired.host} --rename-from ${UNNAMED_CLUSTER}.`,
      ),
    );
}
