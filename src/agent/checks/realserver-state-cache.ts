/**
 * Provides the realserver states that the service policies (quorum, fail-open, sorry server, slow start) evaluate. With
 * 10,000 realservers, almost none change between two evaluations. The result is therefore cached per service, and
 * rebuilt only when a check, an override or the configuration changes.
 */

import type { DestinationConfig, ServiceConfig } from '../../model/config/virtual-service.ts';
import {
  formatDestinationLabel,
  getDestinationLabel,
  getDistinguishingPort,
  SORRY_SERVER_NAME,
} from '../../model/destination-label.ts';
import { getShares, isIdle, type Shares } from '../../model/table/shares.ts';
import { listRealserversOfSorryHost } from '../../model/table/sorry-server.ts';
import { findOverride, type Override } from '../../model/table/weight-override.ts';
import type { Clock } from '../kernel/clock.ts';
import type { CheckState, HealthStatus } from './health/check-state.ts';
import { type CheckedDestination, type ProbePlan, splitRoleProbes } from './health/probes-from-config.ts';
import type { ServiceMember } from './health/service-member.ts';
import { combineDoubts } from './health/suspects.ts';
import type { Prober } from './prober.ts';

export interface RealserverStateCacheOptions {
  readonly clock: Clock;
  readonly prober: Pick<Prober, 'plan' | 'getCombinedHealth' | 'getState'>;
  readonly overrides: () => readonly Override[];
  /** Its result changes only together with the list of `overrides`. */
  readonly drainsItself?: (service: string, realserver: string) => boolean;
}

/** The states of one service's realservers at one moment. The same object is reused until one of the states changes. */
export interface MemberSnapshot {
  readonly members: readonly ServiceMember[];
  readonly sorry: HealthStatus;
}

type ProbeSummary = CheckState | undefined;

interface CachedSnapshot {
  readonly snapshot: MemberSnapshot;
  /** Keys of the service's probes. `summaries` holds their states in the same order. */
  readonly keys: readonly string[];
  readonly summaries: readonly ProbeSummary[];
}

interface OverrideIndex {
  readonly list: readonly Override[];
  readonly byRealserver: ReadonlyMap<string, readonly Override[]>;
  /**
   * When the cached lookup table of manual weights becomes valid, in epoch ms. It stays valid until `untilMs`,
   * because no override expires between these two times.
   */
  readonly fromMs: number;
  readonly untilMs: number;
}

export class RealserverStateCache {
  readonly #options: RealserverStateCacheOptions;
  #plan: ProbePlan | undefined;
  #destinations: ReadonlyMap<string, readonly CheckedDestination[]> = new Map();
  /** The probe keys by service and destination label. A service is added when it is first needed. */
  readonly #probes = new Map<string, ReadonlyMap<string, readonly string[]>>();
  #overrideIndex: OverrideIndex = { list: [], byRealserver: new Map(), fromMs: 0, untilMs: 0 };
  /** The time of the last call to {@link refreshOverrides}, in epoch ms. */
  #wallMs = 0;
  #cache = new WeakMap<ServiceConfig, CachedSnapshot>();

  constructor(options: RealserverStateCacheOptions) {
    this.#options = options;
  }

  /** Returns the keys of the probes that check a destination (by its label) or the sorry server in a service. */
  getProbeKeys(service: string, realserver: string): readonly string[] {
    const { plan } = this.#options.prober;
    if (plan !== this.#plan) {
      this.#plan = plan;
      this.#destinations = Map.groupBy(plan.destinations, (destination) => destination.service);
      this.#probes.clear();
    }
    const own =
      this.#probes.get(service) ??
      new Map(this.#destinations.get(service)?.map((item) => [formatDestinationLabel(item), item.probes]));
    this.#probes.set(service, own);
    return own.get(realserver) ?? [];
  }

  /** A sorry server on a drained realserver counts as down, because that host must get no new connections. */
  getSorryHealth(service: ServiceConfig): HealthStatus {
    if (service.sorry === null) return 'unknown';
    if (listRealserversOfSorryHost(service).some(({ name }) => this.#findOverride(service, name)?.weight === 0))
      return 'down';
    return this.#options.prober.getCombinedHealth(this.getProbeKeys(service.name, SORRY_SERVER_NAME)).verdict;
  }

  #findOverride(service: ServiceConfig, realserver: string): Override | undefined {
    const overrides = this.#overrideIndex.byRealserver.get(realserver) ?? [];
    return findOverride(overrides, realserver, service.name, this.#wallMs);
  }

  #findSetWeight(service: ServiceConfig, destination: DestinationConfig, shares: Shares): number | undefined {
    return isIdle(destination, shares) ? 0 : this.#findOverride(service, destination.name)?.weight;
  }

  /** Returns the current states of the service's realservers. Call {@link refreshOverrides} first. */
  getSnapshot(service: ServiceConfig): MemberSnapshot {
    const { prober } = this.#options;
    // The probes of a service follow from its configuration, so a new plan leaves its entry valid.
    const cached = this.#cache.get(service);
    if (cached?.keys.every((key, index) => isSameSummary(cached.summaries[index], prober.getState(key), service)))
      return cached.snapshot;
    const shares = getShares(service, this.#overrideIndex.list, this.#wallMs);
    const members = service.realservers.map((realserver) => this.#buildMember(service, realserver, shares));
    const snapshot = { members, sorry: this.getSorryHealth(service) };
    const names = [...members.map(({ name }) => name), SORRY_SERVER_NAME];
    const keys = [...new Set(names.flatMap((name) => this.getProbeKeys(service.name, name)))];
    this.#cache.set(service, { snapshot, keys, summaries: keys.map((key) => prober.getState(key)) });
    return snapshot;
  }

  #buildMember(service: ServiceConfig, destination: DestinationConfig, shares: Shares): ServiceMember {
    const { weight } = destination;
    const label = getDestinationLabel(service, destination);
    const { prober } = this.#options;
    const all = this.getProbeKeys(service.name, label);
    const { ordinary: probes, roles } = splitRoleProbes(prober.plan, all);
    const { verdict, sinceMs } = prober.getCombinedHealth(probes);
    const { weight: checkWeight } = prober.getCombinedHealth(all);
    const down = verdict === 'down' ? probes.filter((key) => prober.getState(key)?.verdict === 'down') : [];
    const error = down.map((key) => prober.getState(key)?.lastError ?? null).find((text) => text !== null) ?? null;
    const denial = roles
      .map((key) => prober.getState(key))
      .find((state) => state?.verdict === 'down' && state.lastError !== null);
    const isAway = verdict === 'down' && this.#options.drainsItself?.(service.name, label) === true;
    const isDeliberate = isAway || down.some((key) => prober.plan.probes.get(key)?.check.kind === 'file');
    const isPresumed = verdict === 'down' && error === null;
    const doubt = combineDoubts(all.map((key) => prober.getState(key)?.doubt));
    return {
      name: label,
      ...(service.oneWriter &&
        describeCandidate(
          service,
          destination,
          all.map((key) => prober.getState(key)),
        )),
      verdict,
      ...(roles.length > 0 && { role: prober.getCombinedHealth(roles).verdict }),
      ...(roles.length > 0 && roles.every((key) => hasPassed(prober.getState(key))) && { hasShownRole: true }),
      ...(denial?.lastError && { roleError: denial.lastError }),
      ...(destination.standby && { isStandby: true }),
      ...(doubt && { doubt }),
      ...(isAway && { isAway }),
      sinceMs,
      isPresumed,
      isPresumedUp: verdict === 'up' && all.some((key) => isPresumedUp(prober.getState(key))),
      isRecovering: down.length > 0 && down.every((key) => isRecovering(prober.getState(key))),
      isDeliberate,
      weight: this.#findSetWeight(service, destination, shares) ?? checkWeight ?? weight,
      error,
    };
  }

  /**
   * Reads the current manual weights. Clears the cached realserver states if the overrides have changed or an
   * override has expired.
   */
  refreshOverrides(): void {
    const { overrides, clock } = this.#options;
    const [list, wallMs] = [overrides(), clock.wall()];
    this.#wallMs = wallMs;
    const { fromMs, untilMs } = this.#overrideIndex;
    if (list === this.#overrideIndex.list && wallMs >= fromMs && wallMs < untilMs) return;
    const ends = list.flatMap(({ until }) => (until === null || until <= wallMs ? [] : [until]));
    const starts = list.flatMap(({ until }) => (until === null || until > wallMs ? [] : [until]));
    this.#overrideIndex = {
      list,
      byRealserver: Map.groupBy(list, ({ realserver }) => realserver),
      fromMs: Math.max(Number.NEGATIVE_INFINITY, ...starts),
      untilMs: Math.min(Number.POSITIVE_INFINITY, ...ends),
    };
    this.#cache = new WeakMap();
  }
}

function describeCandidate(
  service: ServiceConfig,
  destination: DestinationConfig,
  checks: readonly ProbeSummary[],
): Pick<ServiceMember, 'id' | 'isWavering' | 'isGainingRole' | 'isLosingRole'> {
  const roles = checks.filter((own) => own?.isRole);
  return {
    id: identifyWriter(service, destination),
    isWavering: checks.some(isWavering),
    isLosingRole: roles.some((own) => isWavering(own) && Boolean(own?.denials)),
    isGainingRole: roles.some(isRecovering) && roles.every((own) => isRecovering(own) || hasPassed(own)),
  };
}

/** Returns an ID that is the same after a rename, and after a change of the realserver's only port. */
export function identifyWriter(service: ServiceConfig, destination: DestinationConfig): string {
  return formatDestinationLabel({ realserver: destination.address, port: getDistinguishingPort(service, destination) });
}

function isSameSummary(left: ProbeSummary, right: ProbeSummary, { oneWriter }: ServiceConfig): boolean {
  if (left === right) return true;
  return (
    left?.verdict === right?.verdict &&
    left?.sinceMs === right?.sinceMs &&
    left?.weight === right?.weight &&
    left?.lastError === right?.lastError &&
    left?.doubt === right?.doubt &&
    left?.denials === right?.denials &&
    isRecovering(left) === isRecovering(right) &&
    (!oneWriter || isWavering(left) === isWavering(right)) &&
    isPresumedUp(left) === isPresumedUp(right)
  );
}

function isRecovering(state: ProbeSummary): boolean {
  return state?.verdict === 'down' && state.contraryResults > 0;
}

function isWavering(state: ProbeSummary): boolean {
  return state?.verdict === 'up' && state.contraryResults > 0;
}

function hasPassed(state: ProbeSummary): boolean {
  return state?.verdict === 'up' && !isPresumedUp(state);
}

/** Whether the status is `up` although no probe has passed yet. Only a successful probe sets the latency. */
function isPresumedUp(state: ProbeSummary): boolean {
  return state?.verdict === 'up' && state.latencyMs === null;
}
