/**
 * Which virtual routers a director sees badly, and who sees them better. Told by the first address of each: names and numbers may
 * be what two configurations differ in. Pure.
 */
import type { Config } from '../../model/config/config.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import type { Peer } from './peer-state.ts';

/** What was said longer ago is no ground to give a role away on. */
const MAX_MESSAGE_AGE_MS = 3_000;

/** By the name of an instance: the services that have an address of it. */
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

/** The first addresses of the instances of which some service is not seen well. */
export function listDegradedVips(
  instances: readonly Pick<InstanceConfig, 'name' | 'vips'>[],
  instanceServices: InstanceServices,
  isHealthy: (service: string) => boolean,
): string[] {
  return instances
    .filter(({ name }) => !instanceServices.get(name)?.every(isHealthy))
    .flatMap(({ vips }) => vips.slice(0, 1).map(({ address }) => address));
}

export interface HealthierPeerQuery {
  /** First addresses of virtual routers that move together. */
  readonly addresses: readonly string[];
  /** Who takes part in all of them. */
  readonly directors: ReadonlySet<string>;
  /** The configuration that one must have: with another, it may look at other things. */
  readonly generation: number;
  readonly hash: string;
}

/** Who says, and has just said, that it sees all of them well. One of an earlier release says nothing of that. */
export function findHealthierPeer(peers: readonly Peer[], query: HealthierPeerQuery, nowMs: number): string | null {
  const healthier = peers.find(({ director, lastMessage }) => {
    if (lastMessage === null || lastMessage.blind === null || !query.directors.has(director)) return false;
    const isSame = lastMessage.generation === query.generation && lastMessage.hash === query.hash;
    const { blind } = lastMessage;
    return (
      isSame &&
      nowMs - lastMessage.atMs <= MAX_MESSAGE_AGE_MS &&
      !query.addresses.some((address) => blind.includes(address))
    );
  });
  return healthier?.director ?? null;
}
