/**
 * Checks whether draining realservers (setting weight 0) would make the scheduler refuse clients or make the service
 * lose its quorum. The scheduler rules are based on the kernel source (ip_vs_sh.c, ip_vs_mh.c, ip_vs_dh.c) and were
 * confirmed in tests.
 */
import { getDestinationLabel } from '../destination-label.ts';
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

/**
 * Returns one message for each reason why a drain is unsafe: the scheduler would refuse clients, or the service would
 * lose its quorum. An empty list means that the drain is safe.
 * @param draining - names of the realservers that will get weight 0
 * @param serving - labels of the destinations whose weight is now above 0, including those to be drained
 */
export function findDrainObjections(
  service: ServiceConfig,
  draining: ReadonlySet<string>,
  serving: ReadonlySet<string>,
): string[] {
  if (!service.realservers.some(({ name }) => draining.has(name))) return [];
  return [...findSchedulerObjections(service), ...findQuorumObjections(service, draining, serving)];
}

function findSchedulerObjections({ name, scheduler, schedulerFallback }: ServiceConfig): string[] {
  if (scheduler === 'dh')
    return [`service ${name} uses the dh scheduler, which refuses all clients that hash to a realserver with weight 0`];
  if ((scheduler !== 'sh' && scheduler !== 'mh') || schedulerFallback) return [];
  return [
    `service ${name} uses the ${scheduler} scheduler without fallback, which refuses all clients that hash to a realserver with weight 0`,
  ];
}

/**
 * Checks whether the drain would make the service lose its quorum. Uses the configured weights, because a realserver in
 * slow start will soon reach its configured weight.
 */
function findQuorumObjections(
  { name, realservers, quorum }: ServiceConfig,
  draining: ReadonlySet<string>,
  serving: ReadonlySet<string>,
): string[] {
  const current = realservers.filter((realserver) => serving.has(getDestinationLabel({ realservers }, realserver)));
  const remaining = current.filter((config) => !draining.has(config.name));
  if (remaining.length === current.length) return [];
  const [before, after] = [sumWeights(current), sumWeights(remaining)];
  if (after >= quorum.weight) return [];
  return [
    `service ${name} would lose its quorum: the total weight would drop from ${before} to ${after}, but the quorum is ${quorum.weight}`,
  ];
}

function sumWeights(realservers: ServiceConfig['realservers']): number {
  return realservers.reduce((sum, { weight }) => sum + weight, 0);
}
