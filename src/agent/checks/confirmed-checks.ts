/**
 * Runs the checks of the confirmed configuration during a trial, for the services that have no quorum. While the
 * realservers fail, a wrong check gives the same results as a right one. Only the confirmed check shows their recovery.
 */
import type { Config } from '../../model/config/config.ts';
import { findPreviousService } from '../../model/config/find-service.ts';
import type { DestinationConfig, ServiceConfig } from '../../model/config/virtual-service.ts';
import { formatDestinationLabel, getDestinationLabel } from '../../model/destination-label.ts';
import { findSuccessors } from './health/carry-over.ts';
import { type CheckState, combineStates } from './health/check-state.ts';
import {
  buildProbePlan,
  type CheckedDestination,
  NO_PROBES,
  type ProbePlan,
  type ProbeSpec,
} from './health/probes-from-config.ts';
import { updateQuorum } from './health/quorum.ts';
import { Prober, type ProberOptions } from './prober.ts';
import type { ServicePolicies } from './service-health-evaluator.ts';

export interface ConfirmedChecksOptions extends Pick<ProberOptions, 'clock' | 'createProbe'> {
  /** The prober of the configuration on trial. A probe that both configurations have runs only there. */
  readonly active: Prober;
  readonly policies: ServicePolicies;
  readonly findWeight: (destination: DestinationConfig, service: ServiceConfig) => number | undefined;
  readonly onResult: () => void;
}

export class ConfirmedChecks {
  /** The configuration to which a running trial may return, with this director's own values. */
  confirmed: { readonly config: Config; readonly self: string } | undefined;
  readonly #options: ConfirmedChecksOptions;
  readonly #prober: Prober;
  #watched = new Map<ServiceConfig, ServiceConfig>();
  #activePlan: ProbePlan = NO_PROBES;
  #destinations: ReadonlyMap<string, readonly CheckedDestination[]> = new Map();
  readonly #serving = new Set<string>();

  constructor(options: ConfirmedChecksOptions) {
    const { clock, createProbe, onResult } = options;
    this.#options = options;
    this.#prober = new Prober({
      clock,
      createProbe: (spec) => createProbe(toDirectProbe(spec)),
      random: () => 0,
      shouldDamp: () => false,
      onHealthChange: onResult,
      onWeightChange: onResult,
    });
  }

  /** Starts and ends the probes, and compares their results. Call it after each evaluation of the services. */
  update(services: readonly ServiceConfig[]): void {
    const { active, policies } = this.#options;
    this.#watch(services);
    this.#serving.clear();
    for (const [service, previous] of this.#watched) {
      const sinceMs = this.#findQuorumStart(service, previous);
      if (sinceMs === undefined) continue;
      // A right check would pass now too, so only a newer failure counts. A check that is coming up has none.
      const outdated = policies.listProbeKeys(service.name).filter((key) => {
        const { verdict, contraryResults = 0, ranMs = Number.NEGATIVE_INFINITY } = active.getState(key) ?? {};
        return verdict !== 'up' && (ranMs < sinceMs || contraryResults > 0);
      });
      if (outdated.length === 0) this.#serving.add(service.name);
      else active.runEarly(outdated);
    }
  }

  wouldServe(service: string): boolean {
    return this.#serving.has(service);
  }

  stop(): void {
    this.confirmed = undefined;
    this.#prober.stop();
  }

  #watch(services: readonly ServiceConfig[]): void {
    const { active, policies } = this.#options;
    const { confirmed } = this;
    const watched = new Map<ServiceConfig, ServiceConfig>();
    for (const service of confirmed ? services.filter(({ name }) => policies.hasLostQuorum(name)) : []) {
      const previous = confirmed && findPreviousService(confirmed.config, service);
      if (previous !== undefined && previous !== service) watched.set(service, previous);
    }
    const isSame =
      watched.size === this.#watched.size &&
      watched.entries().every(([own, previous]) => this.#watched.get(own) === previous);
    if (isSame && active.plan === this.#activePlan) return;
    const plan = confirmed
      ? buildProbePlan({ ...confirmed.config, services: [...watched.values()] }, confirmed.self)
      : NO_PROBES;
    this.#watched = watched;
    this.#activePlan = active.plan;
    this.#destinations = Map.groupBy(plan.destinations, ({ service }) => service);
    this.#prober.configure({
      ...plan,
      probes: new Map([...plan.probes].filter(([key]) => !active.plan.probes.has(key))),
    });
  }

  /** Returns since when the confirmed checks give the service its quorum, if they do. */
  #findQuorumStart(service: ServiceConfig, previous: ServiceConfig): number | undefined {
    const { active, findWeight } = this.#options;
    const successors = findSuccessors(previous, service);
    const names = new Map(service.realservers.map((own) => [getDestinationLabel(service, own), own.name]));
    const keys = new Map(
      this.#destinations.get(previous.name)?.map((own) => [formatDestinationLabel(own), own.probes]),
    );
    const passing = previous.realservers.flatMap((own) => {
      const label = getDestinationLabel(previous, own);
      const states = (keys.get(label) ?? []).map((key) => active.getState(key) ?? this.#prober.getState(key));
      if (!states.every(isPassing)) return [];
      const { sinceMs, weight } = combineStates(states);
      const name = names.get(successors.get(label)?.label ?? '') ?? own.name;
      return { sinceMs, weight: findWeight({ ...own, name }, service) ?? weight ?? own.weight };
    });
    let alive = 0;
    for (const { sinceMs, weight } of passing.toSorted((a, b) => a.sinceMs - b.sinceMs)) {
      alive += weight;
      if (updateQuorum('down', { alive, undecided: 0 }, previous.quorum) === 'up') return sinceMs;
    }
    return undefined;
  }
}

function isPassing(state: CheckState | undefined): state is CheckState {
  return state?.verdict === 'up' && state.lastError === null;
}

/** Only the `via: vip` probes of the active configuration have a firewall mark. */
function toDirectProbe({ path, ...spec }: ProbeSpec): ProbeSpec {
  return path === undefined ? spec : { ...spec, address: path.address, port: path.port || spec.port };
}
