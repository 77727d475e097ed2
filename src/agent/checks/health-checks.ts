/** Runs the health checks, and rates each service by their results. The logic, which does no I/O, is in health/. */

import type { Config } from '../../model/config/config.ts';
import { getNewName, NO_RENAMES, type Renames } from '../../model/config/renames.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { TableInputs } from '../ipvs/table/desired-table.ts';
import { findOverride } from '../ipvs/table/weight-override.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { ServiceEntry } from '../wire/ipvs.ts';
import { CheckEvents } from './check-events.ts';
import { type ProbePlan, type ProbeSpec, splitRoleProbes } from './health/probes-from-config.ts';
import { renameRealservers } from './health/renamed-health.ts';
import type { ServiceHealth } from './health/service-health.ts';
import { buildInitialStates, type PreviousHealthLookup, snapshotHealth } from './initial-probe-state.ts';
import { Prober } from './prober.ts';
import type { ViaVipProbe } from './probes/via-vip-probe.ts';
import { ServicePolicies, type ServicePoliciesOptions } from './service-health-evaluator.ts';

export interface HealthChecksOptions extends Runtime, Omit<ServicePoliciesOptions, 'clock' | 'prober'> {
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
  readonly services: ReadonlyMap<string, ServiceHealth>;
  readonly hasTrialNames: boolean;
}

export class HealthChecks {
  readonly prober: Prober;
  readonly policies: ServicePolicies;
  readonly #options: HealthChecksOptions;
  #skipsJitter = false;
  #earlier: EarlierResults | undefined;

  constructor(options: HealthChecksOptions) {
    const { clock, overrides, onResult } = options;
    const events = new CheckEvents(options.journal, () => this.prober.plan);
    const listUsers = ({ key }: ProbeSpec) => this.prober.plan.users.get(key) ?? [];
    this.#options = options;
    this.prober = new Prober({
      ...options,
      random: () => (this.#skipsJitter ? 0 : options.random()),
      shouldDamp: (spec) => !listUsers(spec).some(({ service }) => this.policies.hasLostQuorum(service)),
      isDrained: (spec) =>
        listUsers(spec).every(
          (user) => findOverride(overrides(), user.realserver, user.service, clock.wall())?.weight === 0,
        ),
      onHealthChange: (...change) => {
        onResult(events.logHealthChange(...change));
        options.onHealthChange();
      },
      // A role that leaves one realserver arrives at another.
      onRoleDoubt: (spec) => {
        const { plan } = this.prober;
        const services = new Set(listUsers(spec).map(({ service }) => service));
        const keys = [...services].flatMap((service) => this.policies.listProbeKeys(service));
        this.prober.runEarly(splitRoleProbes(plan, keys).roles.filter((key) => key !== spec.key));
      },
      onWeightChange: (...change) => {
        const cause = events.logWeightChange(...change);
        if (cause !== null) onResult(cause);
      },
    });
    this.policies = new ServicePolicies({
      ...options,
      prober: this.prober,
      onSuspect: (service, member) => events.logSuspect(service, member, clock.now()),
    });
  }

  get view(): AgentView['checks'] {
    const { awaitsFirstResults, failsAll, overdueMs } = this.prober;
    return { awaitsFirstResults, failsAll, overdueMs, getRating: (service) => this.policies.getRating(service) };
  }

  configure(config: Config | null, plan: ProbePlan, { cause, entries, renames }: CheckChange): void {
    this.policies.configure(config, entries, renames);
    // Skip the start-up jitter after a role change, so that a new MASTER probes immediately.
    this.#skipsJitter = cause === 'role';
    // Only new probes need an initial state, so only their services are examined.
    const newKeys = [...plan.probes.keys()].filter((key) => this.prober.getState(key) === undefined);
    const names = new Set(newKeys.flatMap((key) => plan.users.get(key) ?? []).map(({ service }) => service));
    const affected = config && { ...config, services: config.services.filter(({ name }) => names.has(name)) };
    const destinations = plan.destinations.filter(({ service }) => names.has(service));
    const getCurrent =
      cause === 'start' || names.size === 0 ? null : snapshotHealth(this.prober, this.#options.clock.now(), renames);
    const getEarlier = cause === 'return' ? this.#restoreResults(names, renames) : undefined;
    const getPrevious: PreviousHealthLookup | null =
      getCurrent && ((...destination) => getEarlier?.(...destination) ?? getCurrent(...destination));
    const initial = affected && buildInitialStates(affected, { ...plan, destinations }, entries, getPrevious);
    this.prober.configure(plan, initial ?? undefined);
    // The earlier results may be out of date, or lost in a restart.
    if (cause === 'return') this.prober.runNewProbes(true);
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
  #restoreResults(changed: ReadonlySet<string>, renames: Renames): PreviousHealthLookup | undefined {
    if (this.#earlier === undefined) return undefined;
    const { probes, services, hasTrialNames } = this.#earlier;
    const own = hasTrialNames ? renames : NO_RENAMES;
    for (const [before, health] of services) {
      const name = getNewName(own.services, before) ?? '';
      const current = this.policies.getHealth(name);
      if (changed.has(name) || (current?.quorum !== health.quorum && current?.failOpen.open === null))
        this.policies.restoreHealth(name, renameRealservers(health, own.realservers));
    }
    return changed.size === 0 ? undefined : snapshotHealth(probes, this.#options.clock.now(), own);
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

  /** Evaluates the service policies, and returns what the weights in the table depend on. */
  evaluate(): TableInputs {
    const { clock, overrides } = this.#options;
    this.policies.evaluate();
    const nowMs = clock.now();
    return {
      getHealth: (service, realserver) => {
        const keys = this.policies.getProbeKeys(service, realserver);
        const { sinceMs, ...health } = this.prober.getCombinedHealth(keys);
        if (health.verdict === 'up') return { ...health, forMs: nowMs - sinceMs };
        const states = keys.flatMap((key) => this.prober.getState(key) ?? []);
        const hasFailed = states.some(({ verdict, lastError }) => verdict === 'down' && lastError !== null);
        return {
          ...health,
          forMs: nowMs - sinceMs,
          hasFailed,
          lacksRole: this.getFailures(service, realserver).lacksRole,
        };
      },
      policy: (service) => this.policies.getPolicy(service, nowMs),
      overrides: overrides(),
      wallMs: clock.wall(),
    };
  }
}
