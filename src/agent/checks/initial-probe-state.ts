/**
 * Chooses the initial state of a new probe. The state comes from the realserver's previous health status or, when the
 * agent starts, from the realserver's weight in the IPVS table. This ensures that restarting the agent or changing a
 * check option neither removes a healthy realserver nor restores a failed one.
 */

import type { Config } from '../../model/config/config.ts';
import type { DestinationConfig, ServiceConfig } from '../../model/config/virtual-service.ts';
import { formatDestinationLabel, getDestinationLabel, SORRY_SERVER_NAME } from '../../model/destination-label.ts';
import { findSuccessors } from './health/carry-over.ts';
import { type ProbePlan, type ProbeSpec, splitRoleProbes } from './health/probes-from-config.ts';
import type { KernelWeights } from './kernel-weights.ts';
import type { InitialProbeState, Prober } from './prober.ts';

/**
 * Returns a realserver's health status from before the checks were reconfigured, or undefined if it was not checked.
 * `hasRole` is absent if it had no role check.
 */
export type PreviousHealthLookup = (
  service: string,
  realserver: string,
) => (Omit<InitialProbeState, 'weight'> & { readonly hasRole?: boolean }) | undefined;

/**
 * Returns the results of a prober under the labels of the next configuration. Call it before the prober gets that one.
 * @param services - each service whose results are needed, as it was and as it will be
 */
export function snapshotHealth(
  prober: Pick<Prober, 'plan' | 'getCombinedHealth'>,
  nowMs: number,
  services: readonly (readonly [before: ServiceConfig, after: ServiceConfig])[],
): PreviousHealthLookup {
  const next = new Map(
    services.map(([before, after]) => [before.name, { after, successors: findSuccessors(before, after) }]),
  );
  const found = new Map<string, ReturnType<PreviousHealthLookup>>();
  for (const destination of prober.plan.destinations) {
    const own = next.get(destination.service);
    const successor = own?.successors.get(formatDestinationLabel(destination));
    if (own === undefined || successor === undefined) continue;
    const { ordinary, roles } = splitRoleProbes(prober.plan, destination.probes);
    const { verdict, sinceMs } = prober.getCombinedHealth(ordinary);
    const hasRole = prober.getCombinedHealth(roles).verdict === 'up' && !successor.hasNewPort;
    const forMs = ordinary.length === 0 ? 0 : nowMs - sinceMs;
    found.set(toRealserverKey(own.after.name, successor.label), {
      verdict,
      forMs,
      ...(roles.length > 0 && { hasRole }),
    });
  }
  return (service, realserver) => found.get(toRealserverKey(service, realserver));
}

/**
 * Computes the initial state of the probes of a new configuration. A realserver may be missing from its existing IPVS
 * service. At agent start-up, it is then assumed to have been removed for failing its checks. At any later time, it is
 * assumed to be new.
 * @param getPrevious - looks up a realserver's health status under the old configuration; null at agent start-up
 */
export function buildInitialStates(
  config: Config,
  plan: ProbePlan,
  table: KernelWeights,
  getPrevious: PreviousHealthLookup | null,
): (spec: ProbeSpec) => InitialProbeState {
  const weights = getKernelWeights(config, table);
  const afterMs = new Map(config.services.map(({ name, onFail }) => [name, onFail.afterMs]));
  const getMissingMs = (service: string): number | null => (getPrevious === null ? (afterMs.get(service) ?? 0) : null);
  const needy = new Set(
    config.services.filter((service) => service.start === 'up' && lacksNormalQuorum(service, table)),
  );
  // A replica, a standby or a spare writer has no weight even if it is healthy. `start: up` would bring it in without a
  // result, so it then counts as down, unless it is a standby that is not needed.
  const reserves = selectRealservers(config, (service, { standby, checks }) =>
    standby
      ? !needy.has(service)
      : service.start !== 'up' && (service.oneWriter === true || checks.some(({ role }) => role)),
  );
  const failing = selectRealservers(config, (service, own) => table.isKeptByFailOpen(service, own));
  const { destinations } = plan;
  const initialStates = new Map<string, InitialProbeState>();
  const merge = (keys: readonly string[], state: InitialProbeState): void => {
    for (const key of keys) initialStates.set(key, mergeInitialStates(initialStates.get(key), state));
  };
  for (const { service, probes, ...destination } of destinations) {
    const realserver = formatDestinationLabel(destination);
    const id = toRealserverKey(service, realserver);
    const [weight, previous] = [weights.get(id), getPrevious?.(service, realserver)];
    const { ordinary, roles } = splitRoleProbes(plan, probes);
    // A realserver that joins again while its connections are still ending has no weight either.
    const isJoining = getPrevious !== null && previous === undefined;
    const inferred = inferFromWeight(weight, getMissingMs(service), isJoining || reserves.has(id));
    const initial = inferFromPrevious(previous, weight) ?? inferred;
    if (initial === undefined) continue;
    // Fail-open keeps no realserver whose `file` check fails.
    const isFailing = (key: string) => failing.has(id) && plan.probes.get(key)?.check.kind !== 'file';
    for (const key of ordinary) merge([key], isFailing(key) ? { ...initial, verdict: 'down' } : initial);
    if (initial.verdict === 'up' && hadRole(previous, weight)) merge(roles, initial);
  }
  const startingUp = new Set(config.services.filter(({ start }) => start === 'up').map(({ name }) => name));
  const presumedUp = new Set(destinations.flatMap(({ service, probes }) => (startingUp.has(service) ? probes : [])));
  return ({ key, check }) => {
    if (!initialStates.has(key) && presumedUp.has(key) && !check.role)
      return { verdict: 'unknown', weight: null, forMs: 0, startsUp: true };
    const { weight, ...state } = initialStates.get(key) ?? { verdict: 'unknown', weight: null, forMs: 0 };
    const setsWeight = check.kind === 'script' && check.setsWeight;
    return { ...state, weight: setsWeight && weight ? Math.ceil(weight) : null };
  };
}

/** Only a realserver that had the role, or that served, is presumed to have it. For the others, the first result decides. */
function hadRole(previous: ReturnType<PreviousHealthLookup>, weight: KernelWeight): boolean {
  return previous?.hasRole ?? (typeof weight === 'number' && weight > 0);
}

function lacksNormalQuorum(service: ServiceConfig, table: KernelWeights): boolean {
  const healthy = service.realservers.filter(
    (own) => !own.standby && table.ofRealserver(service, own).some(Boolean) && !table.isKeptByFailOpen(service, own),
  );
  return healthy.reduce((sum, { weight }) => sum + weight, 0) < service.quorum.weight;
}

function selectRealservers(
  { services }: Config,
  isSelected: (service: ServiceConfig, destination: DestinationConfig) => boolean,
): ReadonlySet<string> {
  return new Set(
    services.flatMap((service) =>
      service.realservers.flatMap((own) =>
        isSelected(service, own) ? toRealserverKey(service.name, getDestinationLabel(service, own)) : [],
      ),
    ),
  );
}

type KernelWeight = number | 'missing' | undefined;

function inferFromPrevious(
  previous: ReturnType<PreviousHealthLookup>,
  weight: KernelWeight,
): InitialProbeState | undefined {
  if (previous === undefined || previous.verdict === 'unknown') return undefined;
  const { verdict, forMs } = previous;
  if (verdict === 'down' && weight === 'missing') return { verdict, forMs, weight: null, wasRemoved: true };
  return { verdict, forMs, weight: typeof weight === 'number' ? weight : null };
}

/**
 * Infers the initial probe state from the realserver's weight in the IPVS table.
 * @param missingMs - the downtime to assume if the realserver is missing from the table. It equals the time after which
 * a failed realserver is removed (`on_fail`). If null, a missing realserver is treated as new.
 * @param mayBeIdle - whether it would have no weight even if it were healthy
 */
function inferFromWeight(
  weight: KernelWeight,
  missingMs: number | null,
  mayBeIdle: boolean,
): InitialProbeState | undefined {
  if (typeof weight === 'number' && weight > 0) return { verdict: 'up', weight, forMs: 0 };
  if (weight === undefined || mayBeIdle) return undefined;
  if (weight === 0) return { verdict: 'down', weight, forMs: 0 };
  return missingMs === null ? undefined : { verdict: 'down', weight: null, forMs: missingMs, wasRemoved: true };
}

/**
 * Combines the initial states of realservers that share a probe. The probe starts as up if any of the realservers is
 * up, and it uses the highest of their weights.
 */
function mergeInitialStates(left: InitialProbeState | undefined, right: InitialProbeState): InitialProbeState {
  if (left === undefined || left.verdict !== right.verdict) return left?.verdict === 'up' ? left : right;
  const [weight, forMs] = [Math.max(left.weight ?? 0, right.weight ?? 0), Math.max(left.forMs, right.forMs)];
  return { ...left, ...right, weight, forMs };
}

/**
 * Returns the highest weight that each realserver has in the kernel, across all addresses and ports of its service. The
 * result is keyed by service and realserver, and covers only services that exist in the kernel.
 */
function getKernelWeights({ services }: Config, table: KernelWeights): ReadonlyMap<string, KernelWeight> {
  const highest = new Map<string, KernelWeight>();
  for (const service of services) {
    if (table.isSorryActive(service)) highest.set(toRealserverKey(service.name, SORRY_SERVER_NAME), 1);
    for (const destination of service.realservers) {
      const all = table.ofRealserver(service, destination);
      const present = all.filter((weight) => weight !== null);
      const key = toRealserverKey(service.name, getDestinationLabel(service, destination));
      if (all.length > 0) highest.set(key, present.length === 0 ? 'missing' : Math.max(...present));
    }
  }
  return highest;
}

function toRealserverKey(service: string, realserver: string): string {
  return `${service}\n${realserver}`;
}
