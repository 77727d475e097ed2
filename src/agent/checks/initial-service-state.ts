/**
 * Derives a service's initial state from the IPVS table when the agent starts. Slow starts resume from the kernel's
 * weights, an active sorry server means that the quorum was lost, and a recorded fail-open continues. Does no I/O.
 */
import { getWeightScale } from '../../model/config/scheduler-traits.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../model/destination-label.ts';
import { estimateServedMs } from '../../model/table/slow-start.ts';
import type { Quorum } from './health/quorum.ts';
import type { ServiceHealth } from './health/service-health.ts';
import type { ServiceMember } from './health/service-member.ts';
import type { KernelWeights } from './kernel-weights.ts';

/**
 * Infers the initial health state of a service from the weights in the kernel's IPVS table.
 * @param notifiedQuorum - the quorum state last reported to the user's notify scripts. It is needed because quorum has
 * hysteresis: near the threshold, the weights alone do not determine the state.
 */
export function inferServiceHealth(
  service: ServiceConfig,
  weights: KernelWeights,
  nowMs: number,
  notifiedQuorum: Quorum,
): Partial<ServiceHealth> {
  const estimate = createEstimator(service);
  const servingSince = findServingRealservers(service, weights).map(
    ({ name, lowestWeight, weight, hasCheckWeight }): [string, number] => [
      name,
      // A low kernel weight normally means that the realserver is still in slow start. If a health check sets the
      // weight, the check may have chosen that low value. In that case, decide about slow start later, when the check
      // has reported its weight.
      nowMs - estimate(lowestWeight, hasCheckWeight ? lowestWeight : weight),
    ],
  );
  const isSorryActive = weights.isSorryActive(service, notifiedQuorum === 'down');
  const held = service.realservers.flatMap((own) =>
    weights.isKeptByFailOpen(service, own) ? getDestinationLabel(service, own) : [],
  );
  const quorum = isSorryActive ? 'down' : notifiedQuorum;
  const serving = new Set(servingSince.map(([name]) => name));
  const standbysServe = service.realservers.some(
    (own) => own.standby && serving.has(getDestinationLabel(service, own)),
  );
  return {
    quorum,
    servingQuorum: quorum,
    standbys: standbysServe ? { sinceMs: nowMs, failBackMs: null } : null,
    isSorryActive,
    ...(held.length > 0 && {
      failOpen: {
        up: new Set(),
        failedAtMs: new Map(held.map((label) => [label, nowMs])),
        open: { sinceMs: nowMs, held: new Set(held), belowShareSinceMs: null },
      },
    }),
    servingSince: new Map(servingSince),
  };
}

/** Returns {@link estimateServedMs} for weights in the operator's numbers. */
function createEstimator(service: ServiceConfig): (current: number, full: number) => number {
  const scale = getWeightScale(service);
  return (current, full) => estimateServedMs(Math.round(current * scale), full * scale, service.slowStartMs);
}

/**
 * Returns the kernel weights of the realservers whose weight is set by a health check. If the check later reports a
 * higher weight, the agent was restarted during the realserver's slow start and can resume it.
 */
export function findCheckControlledWeights(service: ServiceConfig, weights: KernelWeights): Map<string, number> {
  const set =
    service.slowStartMs === 0
      ? []
      : findServingRealservers(service, weights).filter(({ hasCheckWeight }) => hasCheckWeight);
  return new Map(set.map(({ name, lowestWeight }) => [name, lowestWeight]));
}

/**
 * Resumes the slow starts that an agent restart interrupted. Other slow starts resume at start-up. This
 * function handles realservers whose weight is set by a health check: their full weight is known only after that check.
 * @param adoptedWeights - the kernel weights at start-up. A realserver is deleted from this map when its slow start is
 * resumed.
 */
export function resumeSlowStarts(
  health: ServiceHealth,
  service: ServiceConfig,
  adoptedWeights: Map<string, number>,
  members: readonly Pick<ServiceMember, 'name' | 'weight' | 'isPresumedUp'>[],
  nowMs: number,
): ServiceHealth {
  const estimate = createEstimator(service);
  const since = members.flatMap(({ name, weight, isPresumedUp }): [string, number][] => {
    const lowestWeight = adoptedWeights.get(name);
    return lowestWeight !== undefined && !isPresumedUp && weight > lowestWeight
      ? [[name, nowMs - estimate(lowestWeight, weight)]]
      : [];
  });
  for (const [name] of since) adoptedWeights.delete(name);
  return since.length === 0 ? health : { ...health, servingSince: new Map([...health.servingSince, ...since]) };
}

interface ServingRealserver {
  readonly name: string;
  /**
   * The realserver's lowest weight in the kernel, across all addresses and ports of the service. It is always above 0.
   */
  readonly lowestWeight: number;
  readonly weight: number;
  readonly hasCheckWeight: boolean;
}

function findServingRealservers(service: ServiceConfig, weights: KernelWeights): ServingRealserver[] {
  return service.realservers.flatMap((destination) => {
    const { weight, checks } = destination;
    const lowestWeight = Math.min(...weights.ofRealserver(service, destination).flatMap((own) => own || []));
    if (!Number.isFinite(lowestWeight)) return [];
    return [
      {
        name: getDestinationLabel(service, destination),
        lowestWeight,
        weight,
        hasCheckWeight: checks.some((check) => check.kind === 'script' && check.setsWeight),
      },
    ];
  });
}
