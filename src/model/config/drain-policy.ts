/** What speaks against taking realservers of a service to weight 0. Pure; sources: the kernel's schedulers (ip_vs_sh.c, ip_vs_mh.c, ip_vs_dh.c), measured. */
import type { ServiceConfig } from './virtual-service.ts';

/** Whether persistent clients stay with a realserver at weight 0 until their time is over (`drain.persistent: wait`). */
export function waitsForPersistentClients({ persistence, drain }: PersistenceSettings): boolean {
  return persistence != null && drain.persistent === 'wait';
}

/** A service, of a topology or of a configuration. */
interface PersistenceSettings {
  readonly persistence?: object | null | undefined;
  readonly drain: Pick<ServiceConfig['drain'], 'persistent'>;
}

/**
 * One sentence each; none: it may be drained.
 * @param leaving - names of realservers that get weight 0
 * @param serving - names of those that have a weight now, also of the leaving ones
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
    return [`${name} is scheduled by dh, which refuses all clients that it would send to a realserver at weight 0`];
  if ((scheduler !== 'sh' && scheduler !== 'mh') || schedulerFallback) return [];
  return [
    `${name} is scheduled by ${scheduler} without fallback, which refuses all clients of a realserver at weight 0`,
  ];
}

/** By configured weights: one that its slow start has not brought there yet will be there soon. */
function findQuorumObjections(
  { name, realservers, quorum }: ServiceConfig,
  draining: ReadonlySet<string>,
  serving: ReadonlySet<string>,
): string[] {
  const current = realservers.filter((realserver) => serving.has(realserver.name));
  const remaining = current.filter((config) => !draining.has(config.name));
  if (remaining.length === current.length) return [];
  const [before, after] = [sumWeights(current), sumWeights(remaining)];
  if (after >= quorum.weight) return [];
  return [`${name} would keep weight ${after} of ${before}, and its quorum is ${quorum.weight}`];
}

function sumWeights(realservers: ServiceConfig['realservers']): number {
  return realservers.reduce((sum, { weight }) => sum + weight, 0);
}
