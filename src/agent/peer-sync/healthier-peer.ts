/**
 * Finds the VRRP instances that have unhealthy services on this director, and a peer on which those services are
 * healthy. Instances are identified by their first VIP, because names and VRIDs can differ between two configurations.
 * Does no I/O.
 */

import type { Config } from '../../model/config/config.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { listInstanceIds } from '../../model/config/vrrp-router-ids.ts';
import type { Peer } from './peer-state.ts';

/**
 * The maximum age of a peer's health report. This director gives up the MASTER role to a healthier peer only if that
 * peer's report is no older than this.
 */
const MAX_MESSAGE_AGE_MS = 3_000;

/** The names of the services that listen on each instance's VIPs, keyed by instance name. */
export type InstanceServices = ReadonlyMap<string, readonly string[]>;

export function mapInstanceServices({ instances, services }: Pick<Config, 'instances' | 'services'>): InstanceServices {
  const instanceByVip = new Map<string, string>(
    instances.flatMap(({ name, vips, extraVips }) => [...vips, ...extraVips].map(({ address }) => [address, name])),
  );
  const instanceServices = new Map<string, Set<string>>(instances.map(({ name }) => [name, new Set()]));
  for (const { name, listen } of services)
    for (const { address } of listen) instanceServices.get(instanceByVip.get(address) ?? '')?.add(name);
  return new Map([...instanceServices].map(([instance, names]) => [instance, [...names]]));
}

/** Returns the first VIP of each instance that has at least one unhealthy service. */
export function listDegradedVips(
  instances: readonly Pick<InstanceConfig, 'name' | 'vips' | 'extraVips'>[],
  instanceServices: InstanceServices,
  isHealthy: (service: string) => boolean,
): string[] {
  return instances
    .filter(({ name }) => !instanceServices.get(name)?.every(isHealthy))
    .flatMap((instance) => listInstanceIds(instance).slice(0, 1));
}

export interface HealthierPeerQuery {
  /** The first VIP of each instance in the set of instances that must fail over together. */
  readonly addresses: readonly string[];
  /** The directors that take part in every instance listed in `addresses`. */
  readonly directors: ReadonlySet<string>;
  /**
   * The generation of the configuration that the peer must have. With a different configuration, the peer may be
   * checking different realservers.
   */
  readonly generation: number;
  readonly hash: string;
}

/**
 * Returns a peer that has recently reported all instances in the query as healthy, or null if there is none. A peer
 * that runs an older release does not report this information, so it is never returned.
 */
export function findHealthierPeer(peers: readonly Peer[], query: HealthierPeerQuery, nowMs: number): string | null {
  const healthier = peers.find(({ director, lastMessage }) => {
    if (lastMessage === null || lastMessage.degradedVips === null || !query.directors.has(director)) return false;
    const isSame = lastMessage.generation === query.generation && lastMessage.hash === query.hash;
    const { degradedVips } = lastMessage;
    return (
      isSame &&
      nowMs - lastMessage.atMs <= MAX_MESSAGE_AGE_MS &&
      !query.addresses.some((address) => degradedVips.includes(address))
    );
  });
  return healthier?.director ?? null;
}
