/** How the IPVS schedulers react to a change of weight, according to net/netfilter/ipvs/ip_vs_*.c. */
import type { SchedulerName } from './schema/scheduler.ts';
import type { ServiceConfig } from './virtual-service.ts';

/** These schedulers only distinguish weight 0 from all other weights. */
export const UNWEIGHTED_SCHEDULERS: readonly SchedulerName[] = ['rr', 'lc', 'dh'];

/** These schedulers choose by a hash, from a table that they build from the list of destinations. */
export const HASHING_SCHEDULERS: readonly SchedulerName[] = ['sh', 'mh', 'dh'];

/**
 * The schedulers for which only the ratio of the weights matters, each with the fewest steps that a slow start needs.
 * wlc has many, because its weight follows thousands of closed connections (ramp-pacer.ts). wrr has few, because it sends the difference of two weights to one realserver in a row. twos has few, because it
 * multiplies the weight and the load in 32 bits.
 */
const RAMP_STEPS: Partial<Record<SchedulerName, number>> = { wlc: 1_000, sed: 100, nq: 100, wrr: 10, twos: 10 };

export function canScaleWeights(scheduler: SchedulerName): boolean {
  return scheduler in RAMP_STEPS;
}

/** Returns the smallest weight in the kernel that leaves room for a slow start. */
export function getRampSteps({ scheduler, slowStartMs }: ServiceConfig): number {
  return slowStartMs === 0 ? 1 : (RAMP_STEPS[scheduler] ?? 1);
}

/**
 * Returns the power of ten by which the kernel's weights are larger than the operator's. The kernel has only whole
 * weights, so a slow start needs room below the smallest one.
 */
export function getWeightScale({ scheduler, slowStartMs, realservers }: ServiceConfig): number {
  if (slowStartMs === 0) return 1;
  const smallest = realservers.reduce(
    (least, { weight, checks }) =>
      checks.some((check) => 'setsWeight' in check && check.setsWeight) ? 1 : Math.min(least, weight || least),
    Number.POSITIVE_INFINITY,
  );
  let scale = 1;
  while (smallest * scale < (RAMP_STEPS[scheduler] ?? 0)) scale *= 10;
  return scale;
}

const KEEPS_CLIENTS = 'keeps each client or address on one realserver';
const PREFERS_ONE = 'would send the connections to a spare realserver';
const SUSPECT_OBSTACLES: Partial<Record<SchedulerName, string>> = {
  sh: KEEPS_CLIENTS,
  mh: KEEPS_CLIENTS,
  dh: KEEPS_CLIENTS,
  lblc: KEEPS_CLIENTS,
  lblcr: KEEPS_CLIENTS,
  fo: PREFERS_ONE,
  ovf: PREFERS_ONE,
};

/** Says why weight 0 is not cheap to undo in a service, so that it has no suspects. Returns undefined if it is. */
export function findSuspectObstacle({ persistence, scheduler }: ServiceConfig): string | undefined {
  if (persistence !== null) return '`persistence` keeps each client on one realserver';
  const obstacle = SUSPECT_OBSTACLES[scheduler];
  return obstacle && `scheduler ${scheduler} ${obstacle}`;
}

export function asksForSuspects({ realservers }: ServiceConfig): boolean {
  return realservers.some(({ checks }) => checks.some(({ timing }) => timing.suspect));
}

export function canHaveSuspects(service: ServiceConfig): boolean {
  return asksForSuspects(service) && findSuspectObstacle(service) === undefined;
}
