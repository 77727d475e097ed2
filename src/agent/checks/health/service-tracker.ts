/**
 * Evaluates a service that a VRRP instance tracks. The service is up if the total weight of its healthy realservers
 * reaches the weight set in `quorum`. The default is 1, which normally means one realserver. Drains are ignored,
 * because draining should not move the VIP. Does no I/O.
 */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { HealthStatus } from './check-state.ts';
import type { CheckedDestination } from './probes-from-config.ts';

/** Sums of the configured realserver weights. */
export interface HealthyWeight {
  readonly alive: number;
  /** The weight of realservers that have no check result yet. */
  readonly undecided: number;
}

/**
 * Returns whether the healthy realservers reach the `needed` weight: `up` or `down`. Returns `unknown` while the
 * realservers without a check result could still supply the missing weight.
 */
export function evaluateHealthyWeight({ alive, undecided }: HealthyWeight, needed: number): HealthStatus {
  if (alive >= needed) return 'up';
  return alive + undecided >= needed ? 'unknown' : 'down';
}

/**
 * Returns whether a service that a VRRP instance tracks is up, down or still unknown.
 * @param destinations - the checked destinations of this service. A realserver that is not listed yet counts as having
 * no check result.
 * @param getHealth - returns the combined status of a realserver's probes
 */
export function evaluateTrackedService(
  { realservers, quorum }: Pick<ServiceConfig, 'realservers' | 'quorum'>,
  destinations: readonly CheckedDestination[],
  getHealth: (probes: readonly string[]) => { readonly verdict: HealthStatus },
): HealthStatus {
  const probesByRealserver = new Map(destinations.map(({ realserver, probes }) => [realserver, probes]));
  const sums = { up: 0, down: 0, unknown: 0 };
  for (const { name, weight } of realservers) {
    const probes = probesByRealserver.get(name);
    sums[probes === undefined ? 'unknown' : getHealth(probes).verdict] += weight;
  }
  return evaluateHealthyWeight({ alive: sums.up, undecided: sums.unknown }, quorum.weight);
}
