/**
 * Computes the desired state of every host from the topology. A director and a realserver with the same name are one
 * host.
 */

import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { listPeerForwardedServices } from '../../../model/config/local-realservers.ts';
import { joinSysctlLines } from '../../../model/sysctl-conf.ts';
import { type ClusterIdentity, type DesiredHost, EMPTY_REALSERVER_NETWORK } from './desired-host.ts';
import { buildDirectorRequirements } from './director-state.ts';
import { buildRealserverRequirements } from './realserver-state.ts';
import { listDrainTraffic, listRestartRecords } from './restart-settings.ts';

/** The directors come first, then the managed realservers, each in topology order. */
export function buildDesiredHosts(config: Config, only?: readonly string[]): DesiredHost[] {
  const managed = config.realservers.filter(({ unmanaged }) => !unmanaged);
  const names = new Set([...config.directors, ...managed].map(({ name }) => name));
  const identity = { formerName: null, addresses: listClusterAddresses(config) };
  return [...names]
    .filter((name) => only?.includes(name) ?? true)
    .map((name) => buildDesiredHost(config, identity, name));
}

/** Lists the addresses of a cluster that lvsctl configures on realservers, as VIPs or as gateways. */
export function listClusterAddresses({ services, realservers }: Config): Address[] {
  return [
    ...new Set([
      ...services.flatMap(({ listen }) => listen.map(({ address }) => address)),
      ...realservers.flatMap(({ gateway }) => gateway?.via ?? []),
    ]),
  ];
}

function buildDesiredHost(config: Config, identity: ClusterIdentity, name: string): DesiredHost {
  const director = config.directors.find((candidate) => candidate.name === name);
  const realserver = config.realservers.find((candidate) => candidate.name === name);
  const asDirector = director && buildDirectorRequirements(config, director);
  // A director that is also a realserver needs the realserver settings only for requests that another director forwards
  // to it. Requests that its own IPVS schedules to it are delivered locally.
  const services = director ? listPeerForwardedServices(config, name) : config.services;
  const asRealserver = realserver && buildRealserverRequirements({ ...config, services }, realserver);
  const restarts = realserver ? listRestartRecords(config, realserver) : [];
  const questions = realserver ? listDrainTraffic(config, realserver, restarts) : [];
  return {
    host: name,
    cluster: config.cluster,
    identity,
    director: asDirector?.director ?? null,
    modules: [...(asDirector?.modules ?? []), ...(asRealserver?.modules ?? [])],
    sysctls: joinSysctlLines({ ...asRealserver?.sysctls, ...asDirector?.sysctls }),
    placed: asRealserver?.placed ?? EMPTY_REALSERVER_NETWORK,
    ...(restarts.length > 0 && { restarts }),
    serves: asRealserver?.serves ?? [],
    inbound: [...(asDirector?.inbound ?? []), ...(asRealserver?.inbound ?? []), ...questions],
    opens: config.firewall === 'manage',
    stillOpen: [],
    onLink: asDirector ? listOnLinkRealservers(config, name) : [],
  };
}

function listOnLinkRealservers(config: Config, director: string) {
  const addresses = config.services
    .filter(({ mode }) => mode === 'dr')
    .flatMap(({ realservers }) => realservers.filter(({ name }) => name !== director).map(({ address }) => address));
  return [...new Set(addresses)];
}
