/**
 * What VRRP instances may track of a service: whether enough of it lives. Enough is the weight of `quorum`, which is 1 unless
 * configured: with the usual weights, one realserver. A drain counts for nothing here: whoever drains does not want the address
 * to move. Pure.
 */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { HealthStatus } from './check-state.ts';
import type { CheckedDestination } from './probe-plan.ts';

/** Sums of weights as configured. */
export interface HealthyWeight {
  readonly alive: number;
  /** Of realservers whose first verdict is not in. */
  readonly undecided: number;
}

/** Unknown while the first verdicts can still make it enough. */
export function evaluateHealthyWeight({ alive, undecided }: HealthyWeight, needed: number): HealthStatus {
  if (alive >= needed) return 'up';
  return alive + undecided >= needed ? 'unknown' : 'down';
}

/**
 * @param judged - of this service; a realserver that is not among them yet is undecided
 * @param judge - the verdict over all checks of a realserver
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
