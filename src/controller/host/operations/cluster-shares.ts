/**
 * Lets several clusters use one host. Each cluster's needs are recorded on the host as its "share". A run replaces only
 * the share of its own cluster, and configures the host for the union of all shares.
 */

import type { Address } from '../../../model/address.ts';
import { addReturnPorts, mergeNetworks } from '../desired/combine-networks.ts';
import {
  type ClusterShare,
  type DesiredHost,
  type DesiredModule,
  EMPTY_REALSERVER_NETWORK,
  type RealserverNetwork,
  type ReturnRoute,
} from '../desired/desired-host.ts';
import { OPTIONAL_MODULE_PREFIX } from '../desired/kernel-modules-file.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import { mergeRestartRecords } from '../desired/restart-settings.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { listAcceptRules } from './firewall/accept-rules.ts';

/** The cluster name for a realserver's settings from release 0.1.0, which did not record the name. */
export const UNNAMED_CLUSTER = 'lvsctl-0.1.0';

/** Returns the desired state that satisfies the cluster of `desired` and all other clusters on the host. */
export function addOtherShares(desired: DesiredHost, facts: HostFacts): DesiredHost {
  const others = listOtherShares(desired, facts);
  // The order must be the same whichever cluster is applied, or the clusters would keep rewriting each other's files.
  // The director's share comes first, because setting its ip_forward resets other sysctls.
  const shares = [buildShare(desired, facts), ...others].sort(
    (a, b) => Number(b.isDirector) - Number(a.isDirector) || (a.cluster < b.cluster ? -1 : 1),
  );
  return others.length === 0 ? { ...desired, shares } : { ...desired, ...mergeShares(shares), shares };
}

/** Returns the facts without the recorded settings that only other clusters need. */
export function omitOtherShares(desired: DesiredHost, facts: HostFacts): HostFacts {
  if (listOtherShares(desired, facts).length === 0) return facts;
  const own = mergeShares(listRecordedShares(facts).filter((share) => isOwnShare(share, desired)));
  const originals = Object.entries(facts.originals).filter(([key]) => Object.hasOwn(own.sysctls, key));
  return { ...facts, placed: own.placed, opened: own.stillOpen, originals: Object.fromEntries(originals) };
}

/** Returns the records of `retry_refused` and `self_drain` that the host has for this cluster. */
export function listOwnRestartRecords(desired: DesiredHost, facts: HostFacts): string[] {
  return mergeRestartRecords(facts.shares.map((share) => (isOwnShare(share, desired) ? share.restarts : [])));
}

export function listOtherShares(desired: DesiredHost, facts: HostFacts): ClusterShare[] {
  return listRecordedShares(facts).filter((share) => !isOwnShare(share, desired));
}

function buildShare(desired: DesiredHost, facts: HostFacts): ClusterShare {
  const { cluster, director, placed, sysctls, modules, restarts } = desired;
  return {
    cluster,
    isDirector: director !== null,
    placed,
    sysctls,
    virtualSysctls: director?.virtualSysctls ?? {},
    modules,
    opened: listAcceptRules(desired, facts),
    ...(restarts && { restarts }),
  };
}

function listRecordedShares(facts: HostFacts): readonly ClusterShare[] {
  return facts.shares.length > 0 ? facts.shares : [deriveShare(facts)];
}

/** Derives the only share of a host from the files of release 0.1.0, which supported one cluster per host. */
function deriveShare({ files, originals, placed, opened, directorOf }: HostFacts): ClusterShare {
  const readLines = (path: string): string[] => (files[path]?.managed ? files[path].content.split('\n') : []);
  const settings = readLines(MANAGED_PATHS.sysctl).flatMap((line) => {
    const [, key, value = ''] = /^-(\S+) = (.*)$/.exec(line) ?? [];
    return key === undefined ? [] : [[key, value] as const];
  });
  const modules = readLines(MANAGED_PATHS.modules).flatMap((line) => {
    const name = line.replace(OPTIONAL_MODULE_PREFIX, '');
    return /^[\w-]+$/.test(name) ? [{ name, required: name === line }] : [];
  });
  const isDirector = files[MANAGED_PATHS.agentUnit] !== undefined && directorOf !== null;
  return {
    cluster: isDirector ? directorOf : UNNAMED_CLUSTER,
    isDirector,
    placed,
    sysctls: Object.fromEntries(settings.filter(([key]) => Object.hasOwn(originals, key))),
    virtualSysctls: Object.fromEntries(settings.filter(([key]) => !Object.hasOwn(originals, key))),
    modules,
    opened,
  };
}

/**
 * Whether a share (the settings that one cluster needs on this host) belongs to the cluster of `desired`.
 *
 * A realserver's share that has the cluster's former name (`--rename-from`) matches only if it contains one of the
 * cluster's addresses, or no address at all. This prevents a wrong `--rename-from` from taking over another cluster's
 * VIPs. A share from release 0.1.0 has no cluster name. It matches by the same address test, or if `--rename-from`
 * names {@link UNNAMED_CLUSTER}.
 */
function isOwnShare(share: ClusterShare, { cluster, identity, director, wasDirector }: DesiredHost): boolean {
  if (share.cluster === cluster) return true;
  const isFormerName = share.cluster === identity.formerName;
  if (share.isDirector) return isFormerName && (director !== null || wasDirector === true);
  const addresses = listAddresses(share.placed);
  const isOurs = addresses.length === 0 || addresses.some((address) => identity.addresses.includes(address));
  return share.cluster === UNNAMED_CLUSTER ? isFormerName || isOurs : isFormerName && isOurs;
}

export function listAddresses({ vips, returnRoute }: RealserverNetwork): Address[] {
  return [...vips.map(({ address }) => address), ...(returnRoute ? [returnRoute.via] : [])];
}

function mergeShares(
  shares: readonly ClusterShare[],
): Pick<DesiredHost, 'placed' | 'sysctls' | 'modules' | 'stillOpen' | 'restarts'> {
  const networks = shares.map(({ placed }) => placed);
  return {
    placed: { ...networks.reduce(mergeNetworks, EMPTY_REALSERVER_NETWORK), returnRoute: mergeReturnRoutes(networks) },
    sysctls: Object.fromEntries(shares.flatMap(({ sysctls }) => Object.entries(sysctls))),
    modules: mergeModules(shares.flatMap(({ modules }) => modules)),
    stillOpen: shares.flatMap(({ opened }) => opened),
    restarts: mergeRestartRecords(shares.map(({ restarts }) => restarts)),
  };
}

/** Merges return routes that have the same gateway. share-conflicts.ts rejects different gateways. */
function mergeReturnRoutes(networks: readonly RealserverNetwork[]): ReturnRoute | null {
  const routes = networks.flatMap(({ returnRoute }) => returnRoute ?? []);
  if (routes.length === 0) return null;
  return {
    ...routes.reduce(addReturnPorts),
    direct: [...new Set(routes.flatMap(({ direct }) => direct))].sort(),
    ...(routes.some(({ hostWide }) => hostWide) ? { hostWide: true } : {}),
  };
}

function mergeModules(modules: readonly DesiredModule[]): DesiredModule[] {
  return [...Map.groupBy(modules, ({ name }) => name)].map(([name, uses]) => ({
    name,
    required: uses.some(({ required }) => required),
  }));
}
