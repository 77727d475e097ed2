/**
 * Checks whether draining realservers or changing their weights would make the scheduler refuse clients or make the
 * service lose its quorum. The scheduler rules are based on the kernel source (ip_vs_sh.c, ip_vs_mh.c, ip_vs_dh.c) and
 * were confirmed in tests.
 */

import { getDestinationLabel } from '../destination-label.ts';
import { hasRoleCheck } from './roles-and-standbys.ts';
import type { ServiceConfig } from './virtual-service.ts';

/**
 * Whether persistent clients stay on a realserver with weight 0 until their persistence expires (`drain.persistent:
 * wait`).
 */
export function waitsForPersistentClients({ persistence, drain }: PersistenceSettings): boolean {
  return persistence != null && drain.persistent === 'wait';
}

/**
 * The persistence and drain settings of a service. These fields exist both in a service as parsed from the topology and
 * in the validated configuration.
 */
interface PersistenceSettings {
  readonly persistence?: object | null | undefined;
  readonly drain: Pick<ServiceConfig['drain'], 'persistent'>;
}

/** Returns the service with the weights that operators have set for it. Drains for all services are not applied. */
export function withOverriddenWeights(
  service: ServiceConfig,
  overrides: readonly { readonly realserver: string; readonly service: string | null; readonly weight: number }[],
): ServiceConfig {
  const own = overrides.filter((override) => override.service === service.name);
  const weights = new Map(own.map(({ realserver, weight }) => [realserver, weight]));
  return { ...service, realservers: withWeights(service.realservers, weights) };
}

/** Like {@link findWeightObjections}, for the realservers named in `draining`, which will get weight 0. */
export function findDrainObjections(
  service: ServiceConfig,
  draining: ReadonlySet<string>,
  serving: ReadonlySet<string>,
): string[] {
  return findWeightObjections(service, new Map([...draining].map((name) => [name, 0])), serving);
}

/**
 * Returns one message for each reason why new weights are unsafe: the scheduler would refuse clients, or the service
 * would lose its quorum. An empty list means that the change is safe.
 * @param service - the service with its current weights (see {@link withOverriddenWeights})
 * @param weights - the new weights, by realserver name
 * @param serving - labels of the destinations that count towards the quorum, including those whose weight changes
 */
export function findWeightObjections(
  service: ServiceConfig,
  weights: ReadonlyMap<string, number>,
  serving: ReadonlySet<string>,
): string[] {
  const hasNewZero = service.realservers.some(({ name }) => weights.get(name) === 0);
  return [...(hasNewZero ? findSchedulerObjections(service) : []), ...findQuorumObjections(service, weights, serving)];
}

export function findSchedulerObjections({ name, scheduler, schedulerFallback }: ServiceConfig): string[] {
  if (scheduler === 'dh')
    return [`service ${name} uses the dh scheduler, which refuses all clients that hash to a realserver with weight 0`];
  if ((scheduler !== 'sh' && scheduler !== 'mh') || schedulerFallback) return [];
  return [
    `service ${name} uses the ${scheduler} scheduler without fallback, which refuses all clients that hash to a realserver with weight 0`,
  ];
}

/**
 * Checks whether the change would make the service lose its quorum. Does not use the weights in the kernel, because a
 * realserver in slow start will soon reach its full weight.
 */
function findQuorumObjections(
  { name, realservers, quorum }: ServiceConfig,
  weights: ReadonlyMap<string, number>,
  serving: ReadonlySet<string>,
): string[] {
  const current = realservers.filter((realserver) => serving.has(getDestinationLabel({ realservers }, realserver)));
  const [before, after] = [sumWeights(current), sumWeights(withWeights(current, weights))];
  const isLowered = after < before || (after === before && current.some((config) => weights.get(config.name) === 0));
  if (!isLowered || after >= quorum.weight) return [];
  const advice = current.some(hasRoleCheck) ? '; first switch the role over to another realserver' : '';
  return [
    `service ${name} would lose its quorum: the total weight would drop from ${before} to ${after}, but the quorum is ${quorum.weight}${advice}`,
  ];
}

function withWeights(
  realservers: ServiceConfig['realservers'],
  weights: ReadonlyMap<string, number>,
): ServiceConfig['realservers'] {
  return realservers.map((realserver) => ({
    ...realserver,
    weight: weights.get(realserver.name) ?? realserver.weight,
  }));
}

function sumWeights(realservers: ServiceConfig['realservers']): number {
  return realservers.reduce((sum, { weight }) => sum + weight, 0);
}
