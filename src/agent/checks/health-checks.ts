/** Runs the health checks, and rates each service by their results. The logic, which does no I/O, is in health/. */

import type { Config } from '../../model/config/config.ts';
import { indexServices } from '../../model/config/find-service.ts';
import { getNewName, NO_RENAMES, type Renames } from '../../model/config/renames.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { formatDestinationLabel, getDestinationLabel } from '../../model/destination-label.ts';
import { findSetWeight } from '../../model/table/destination-weight.ts';
import type { ServiceEntry } from '../../model/table/ipvs.ts';
import type { TableInputs } from '../../model/table/table-inputs.ts';
import { findOverride } from '../../model/table/weight-override.ts';
import { CheckEvents } from './check-events.ts';
import { ConfirmedChecks } from './confirmed-checks.ts';
import { FallbackStore } from './fallback-store.ts';
import { type HealthOfService, losesDestination } from './health/carry-over.ts';
import {
  type CheckedDestination,
  type ProbePlan,
  type ProbeSpec,
  splitRoleProbes,
} from './health/probes-from-config.ts';
import type { ChecksView } from './health/service-rating.ts';
import { buildInitialStates, type PreviousHealthLookup, snapshotHealth } from './initial-probe-state.ts';
import { KernelWeights } from './kernel-weights.ts';
import { Prober } from './prober.ts';
import type { ViaVipProbe } from './probes/via-vip-probe.ts';
import { ResetGuard } from './reset-guard.ts';
import { SelfDrains, type SelfDrainsOptions } from './self-drain/self-drains.ts';
import { ServicePolicies, type ServicePoliciesOptions } from './service-health-evaluator.ts';
import type { Writers } from './writers.ts';

export interface HealthChecksOptions
  extends Omit<SelfDrainsOptions, 'listChecks'>,
    Omit<ServicePoliciesOptions, 'clock' | 'prober' | 'drainsItself' | 'writers'> {
  readonly writers?: Pick<Writers, 'createState' | 'readFacts'>;
  readonly createProbe: (spec: ProbeSpec) => ViaVipProbe;
  /** Called when a result may have changed a weight. */
  readonly onResult: (cause: string) => void;
  readonly onHealthChange: () => void;
  /** Called when a realserver may have become suspect, or may no longer be. */
  readonly onDoubtChange?: () => void;
}

export interface CheckChange {
  /** `return`: the configuration was active before. */
  readonly cause: 'start' | 'configuration' | 'return' | 'role';
  /** The kernel's table with the operator's weights, from which new checks get their initial state. */
  readonly entries: readonly ServiceEntry[];
  readonly renames: Renames;
}

interface EarlierResults {
  readonly probes: ReturnType<Prober['copyResults']>;
  readonly services: readonly HealthOfService[];
  readonly hasTrialNames: boolean;
}

/** By default, Patroni and Sentinel promote a replica about 30 seconds after a crash. */
const PROMOTION_MS = 60_000;

export class HealthChecks {
  readonly prober: Prober;
  readonly policies: ServicePolicies;
  readonly selfDrains: SelfDrains;
  readonly resets: ResetGuard;
  readonly confirmedChecks: ConfirmedChecks;
  readonly #options: HealthChecksOptions;
  readonly #fallbacks: FallbackStore;
  #services: readonly ServiceConfig[] = [];
  #skipsJitter = false;
  #earlier: EarlierResults | undefined;

  constructor(options: HealthChecksOptions) {
    const { clock, onResult } = options;
    this.selfDrains = new SelfDrains({
      ...options,
      listChecks: (...destination) =>
        this.policies.getProbeKeys(...destination).flatMap((key) => this.prober.getState(key) ?? []),
    });
    const overrides = () => this.selfDrains.overrides;
    const drainsItself = (user: CheckedDestination) => this.selfDrains.has(user.service, formatDestinationLabel(user));
    const events = new CheckEvents(options.journal, () => this.prober.plan);
    const listUsers = ({ key }: ProbeSpec) => this.prober.plan.users.get(key) ?? [];
    this.#options = options;
    this.#fallbacks = new FallbackStore(options);
    this.prober = new Prober({
      ...options,
      random: () => (this.#skipsJitter ? 0 : options.random()),
      shouldDamp: (spec) => !listUsers(spec).some(({ service }) => this.policies.hasLostQuorum(service)),
      isDrained: (spec) =>
        listUsers(spec).every(
          (user) =>
            drainsItself(user) || findOverride(overrides(), user.realserver, user.service, clock.wall())?.weight === 0,
        ),
      onDraining: (spec) => this.selfDrains.onDrainingStatus(listUsers(spec)),
      onHealthChange: (...change) => {
        const [spec, { verdict }] = change;
        const isAway = verdict === 'down' && !spec.check.role && listUsers(spec).every(drainsItself);
        onResult(isAway ? 'a realserver is away after its own drain' : events.logHealthChange(...change));
        options.onHealthChange();
        const failed = verdict === 'down' && !spec.check.role ? listUsers(spec) : [];
        for (const service of failed.flatMap((user) => indexServices(this.#services).get(user.service) ?? []))
          this.resets.hurry(service);
      },
      onContraryResult: (spec) => this.#probeAround(spec),
      onWeightChange: (...change) => {
        const cause = events.logWeightChange(...change);
        if (cause !== null) onResult(cause);
      },
    });
    this.policies = new ServicePolicies({
      ...options,
      prober: this.prober,
      overrides,
      writers: this.#connectWriters(),
      drainsItself: (...destination) => this.selfDrains.has(...destination),
      onEvaluated: (service, members, health) => {
        this.#fallbacks.record(service, health);
        options.onEvaluated(service, members, health);
      },
      onSuspect: (service, member) => events.logSuspect(service, member, clock.now()),
    });
    this.resets = new ResetGuard(this.prober, this.policies);
    this.confirmedChecks = new ConfirmedChecks({
      ...options,
      active: this.prober,
      policies: this.policies,
      findWeight: (own, service) => findSetWeight(service, own, { overrides: overrides(), wallMs: clock.wall() }),
      onResult: () => onResult('a check of the confirmed configuration has a new result'),
    });
  }

  /**
   * A role that leaves one realserver arrives at another, and the next writer must pass its checks now. The other checks
   * of the same realserver show whether it has failed, or only does not answer.
   */
  #probeAround({ key, check }: ProbeSpec): void {
    const { prober, policies } = this;
    for (const { service: name, probes } of prober.plan.users.get(key) ?? []) {
      const isOneWriter = indexServices(this.#services).get(name)?.oneWriter;
      if (!isOneWriter && splitRoleProbes(prober.plan, probes).roles.length === 0) continue;
      const all = isOneWriter || check.role ? policies.listProbeKeys(name) : [];
      const others = isOneWriter ? all : splitRoleProbes(prober.plan, all).roles;
      prober.runEarly([...probes, ...others].filter((own) => own !== key));
      if (isOneWriter) this.#options.onResult(`a probe of service ${name} has a new result`);
    }
  }

  /** The clients of a service whose writer has just failed wait for the next one, so it is sought more often. */
  #searchRoles(): void {
    const nowMs = this.#options.clock.now();
    for (const [{ name }, { selected, failingSinceMs }] of this.policies.listWriters())
      if (selected === null && failingSinceMs !== undefined && nowMs - failingSinceMs < PROMOTION_MS)
        this.prober.runEarly(splitRoleProbes(this.prober.plan, this.policies.listProbeKeys(name)).roles, true);
  }

  #connectWriters(): NonNullable<ServicePoliciesOptions['writers']> | undefined {
    const { writers } = this.#options;
    const listOnTrial = (service: ServiceConfig): string[] =>
      service.realservers.flatMap((own) =>
        this.resets.isOnTrial(service, own) ? getDestinationLabel(service, own) : [],
      );
    return (
      writers && {
        // The peer may know more, and the clients wait until the directors agree.
        onNews: (service) => {
          this.prober.runEarly(this.policies.listProbeKeys(service));
          this.selfDrains.askEarly(service);
        },
        createState: (...given) => writers.createState(...given),
        readFacts: () => {
          const getFacts = writers.readFacts();
          return (service) => ({ ...getFacts(service), onTrial: listOnTrial(service) });
        },
      }
    );
  }

  stop(): void {
    this.prober.stop();
    this.confirmedChecks.stop();
    this.selfDrains.stop();
  }

  get view(): ChecksView {
    const { awaitsFirstResults, failsAll, overdueMs } = this.prober;
    return {
      awaitsFirstResults,
      failsAll,
      overdueMs,
      getRating: (service) => this.policies.getRating(service),
      wouldServeIfUndone: (service) => this.confirmedChecks.wouldServe(service),
    };
  }

  configure(config: Config | null, plan: ProbePlan, { cause, entries, renames }: CheckChange): void {
    const before = this.#services;
    this.#services = config?.services ?? [];
    const table = new KernelWeights(entries, cause === 'start' ? this.#fallbacks.saved : {});
    this.#fallbacks.retain(this.#services);
    this.policies.configure(config, table, renames);
    this.selfDrains.configure(config, renames);
    // Skip the start-up jitter after a role change, so that a new MASTER probes immediately.
    this.#skipsJitter = cause === 'role';
    // Only new probes need an initial state, so only their services are examined.
    const newKeys = [...plan.probes.keys()].filter((key) => this.prober.getState(key) === undefined);
    const names = new Set(newKeys.flatMap((key) => plan.users.get(key) ?? []).map(({ service }) => service));
    const affected = config && { ...config, services: config.services.filter(({ name }) => names.has(name)) };
    const destinations = plan.destinations.filter(({ service }) => names.has(service));
    const changed = pairServices(before, affected?.services ?? [], renames);
    const getCurrent =
      cause === 'start' || names.size === 0 ? null : snapshotHealth(this.prober, this.#options.clock.now(), changed);
    const getEarlier = cause === 'return' ? this.#restoreResults(affected?.services ?? [], renames) : undefined;
    const getPrevious: PreviousHealthLookup | null =
      getCurrent && ((...destination) => chooseResult(getEarlier?.(...destination), getCurrent(...destination)));
    const initial = affected && buildInitialStates(affected, { ...plan, destinations }, table, getPrevious);
    const earlier = cause === 'return' ? this.#earlier?.probes : undefined;
    const getInitial =
      initial &&
      ((spec: ProbeSpec) => ({
        ...initial(spec),
        ...(earlier && { earlierLatencyMs: earlier.getState(spec.key)?.latencyMs }),
      }));
    this.prober.configure(plan, getInitial ?? undefined);
    // The earlier results may be out of date, or lost in a restart.
    if (cause === 'return') this.prober.runNewProbes(true);
    // A destination that replaces another one may be the only one, so it must not wait for its warm-up.
    else if (changed.some(([old, next]) => losesDestination(old, next))) this.prober.runNewProbes();
  }

  /**
   * Keeps the results for a return from a trial.
   * @param hasTrialNames - true if the agent has started with the trial. The results then come from the kernel's table.
   */
  rememberResults(hasTrialNames: boolean): void {
    this.#earlier = { probes: this.prober.copyResults(), services: this.policies.copyHealth(), hasTrialNames };
  }

  forgetResults(): void {
    this.#earlier = undefined;
  }

  /** @param changed - the services that get other probes. The results of the others are still current. */
  #restoreResults(changed: readonly ServiceConfig[], renames: Renames): PreviousHealthLookup | undefined {
    if (this.#earlier === undefined) return undefined;
    const { probes, services, hasTrialNames } = this.#earlier;
    const own = hasTrialNames ? renames : NO_RENAMES;
    for (const earlier of services) {
      const name = getNewName(own.services, earlier.service.name) ?? '';
      const current = this.policies.getHealth(name);
      if (
        indexServices(changed).has(name) ||
        (earlier.health.quorum === 'up' && current?.quorum === 'down' && current.failOpen.open === null)
      )
        this.policies.restoreHealth(name, earlier);
    }
    const before = services.map(({ service }) => service);
    return changed.length === 0
      ? undefined
      : snapshotHealth(probes, this.#options.clock.now(), pairServices(before, changed, own));
  }

  /** Whether an ordinary check of a realserver is down in a service, and whether it lacks the role. */
  getFailures(service: string, realserver: string): { readonly isDown: boolean; readonly lacksRole: boolean } {
    const { prober, policies } = this;
    const { ordinary, roles } = splitRoleProbes(prober.plan, policies.getProbeKeys(service, realserver));
    return {
      isDown: prober.getCombinedHealth(ordinary).verdict === 'down',
      lacksRole: prober.getCombinedHealth(roles).verdict !== 'up',
    };
  }

  /** Whether no check has failed by answers alone. A role check without an answer also excuses the other checks. */
  #isSilent(keys: readonly string[]): boolean {
    const { prober } = this;
    const down = keys.filter((key) => prober.getState(key)?.verdict === 'down');
    const { roles } = splitRoleProbes(prober.plan, down);
    return (roles.length > 0 ? roles : down).every(
      (key) => (prober.getState(key)?.denials ?? 0) <= (prober.plan.probes.get(key)?.timing.retries ?? 0),
    );
  }

  /** Evaluates the service policies, and returns what the weights in the table depend on. */
  evaluate(): TableInputs {
    const { clock } = this.#options;
    this.selfDrains.update();
    this.policies.evaluate();
    this.#searchRoles();
    this.confirmedChecks.update(this.#services);
    this.#fallbacks.save();
    const nowMs = clock.now();
    return {
      getHealth: (service, realserver) => {
        const keys = this.policies.getProbeKeys(service, realserver);
        const { sinceMs, ...health } = this.prober.getCombinedHealth(keys);
        if (health.verdict === 'up') return { ...health, forMs: nowMs - sinceMs };
        const down = keys.flatMap((key) => this.prober.getState(key) ?? []).filter(({ verdict }) => verdict === 'down');
        const hasFailed = down.some(({ lastError }) => lastError !== null);
        return {
          ...health,
          forMs: nowMs - sinceMs,
          hasFailed,
          isSilent: this.#isSilent(keys),
          isAway: this.selfDrains.has(service, realserver),
          mayBeHealthy: !hasFailed && !down.some(({ wasRemoved }) => wasRemoved),
          lacksRole: this.getFailures(service, realserver).lacksRole,
        };
      },
      policy: (service) => this.policies.getPolicy(service, nowMs),
      defersReset: (service, destination) => this.resets.defers(service, destination, nowMs),
      overrides: this.selfDrains.overrides,
      wallMs: clock.wall(),
    };
  }
}

/** Returns each service that is in both lists, as it was and as it is. */
function pairServices(before: readonly ServiceConfig[], after: readonly ServiceConfig[], renames: Renames) {
  return (after.length === 0 ? [] : before).flatMap((service) => {
    const next = indexServices(after).get(getNewName(renames.services, service.name) ?? '');
    return next === undefined ? [] : [[service, next] as const];
  });
}

type Result = ReturnType<PreviousHealthLookup>;

/** The results from before a trial count again, unless the realserver has recovered meanwhile. */
function chooseResult(earlier: Result, current: Result): Result {
  return earlier === undefined || (earlier.verdict !== 'up' && current?.verdict === 'up') ? current : earlier;
}
