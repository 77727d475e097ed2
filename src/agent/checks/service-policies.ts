/** What each service as a whole makes of its verdicts, from one look to the next. The rules are pure, in src/agent/checks/health. */

import type { Config } from '../../model/config/config.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import type { PolicyState } from '../../model/status/agent-state.ts';
import { buildPolicyState } from '../api/policy-report.ts';
import type { ServicePolicy } from '../ipvs/table/desired-table.ts';
import type { ServiceEntry } from '../wire/ipvs.ts';
import { computeFailOpenRules } from './health/fail-open.ts';
import type { Quorum } from './health/quorum.ts';
import { evaluateReachability, type Reachability } from './health/reachability.ts';
import { listServiceChanges, type ServiceChange } from './health/service-events.ts';
import {
  createServiceHealth,
  isKeptByFailOpen,
  type ServiceHealth,
  type ServiceMember,
  type ServiceRules,
  updateServiceHealth,
} from './health/service-health.ts';
import {
  findCheckControlledWeights,
  indexKernelWeights,
  inferServiceHealth,
  resumeSlowStarts,
} from './initial-service-state.ts';
import { type MemberSnapshot, ServiceMembers, type ServiceMembersOptions } from './service-members.ts';

export interface ServicePoliciesOptions extends ServiceMembersOptions {
  /** What people and commands were told of a quorum last, also by a former process. */
  readonly getNotifiedQuorum: (service: string) => Quorum;
  readonly onEvent: (event: ServiceChange) => void;
  /** After a look at a service of which something has changed. */
  readonly onEvaluated: (service: ServiceConfig, members: readonly ServiceMember[], standing: ServiceHealth) => void;
}

interface ServiceRecord {
  readonly service: ServiceConfig;
  readonly rules: ServiceRules;
  health: ServiceHealth;
  /** Weights that a slow start of a former process may have lowered; it would be over by then. */
  readonly adopted: { readonly weights: Map<string, number>; readonly untilMs: number };
  /** What the standing was made of; null: nothing yet. */
  snapshot: MemberSnapshot | null;
  /** What was told of it last, and on what that rests. */
  reported: { readonly inputs: readonly unknown[]; readonly state: PolicyState } | null;
}

export class ServicePolicies {
  readonly #options: ServicePoliciesOptions;
  readonly #members: ServiceMembers;
  #services = new Map<string, ServiceRecord>();

  constructor(options: ServicePoliciesOptions) {
    this.#options = options;
    this.#members = new ServiceMembers(options);
  }

  /** Services that stay go on as they were; one that is new here starts from what the kernel has of it. */
  configure(config: Config | null, kernel: readonly ServiceEntry[]): void {
    const before = this.#services;
    const nowMs = this.#options.clock.now();
    const weights = indexKernelWeights(kernel);
    this.#services = new Map(
      (config?.services ?? []).map((service) => {
        const previousHealth = before.get(service.name)?.health;
        const notifiedQuorum = this.#options.getNotifiedQuorum(service.name);
        const health =
          previousHealth ?? createServiceHealth(nowMs, inferServiceHealth(service, weights, nowMs, notifiedQuorum));
        const adopted = {
          weights: previousHealth ? new Map<string, number>() : findCheckControlledWeights(service, weights),
          untilMs: nowMs + service.slowStartMs,
        };
        return [service.name, { service, rules: buildRules(service), health, adopted, snapshot: null, reported: null }];
      }),
    );
  }

  evaluate(): void {
    const { clock, onEvent, onEvaluated } = this.#options;
    const nowMs = clock.now();
    this.#members.refreshOverrides();
    for (const record of this.#services.values()) {
      const { service, rules, adopted } = record;
      const snapshot = this.#members.getSnapshot(service);
      // Only fail-open ends by the mere passing of time.
      if (snapshot === record.snapshot && record.health.failOpen.open === null) continue;
      record.snapshot = snapshot;
      const before =
        nowMs < adopted.untilMs
          ? resumeSlowStarts(record.health, service, adopted.weights, snapshot.members, nowMs)
          : record.health;
      record.health = updateServiceHealth(before, rules, snapshot.members, snapshot.sorry, nowMs);
      for (const event of listServiceChanges(service, rules, before, record.health)) onEvent(event);
      onEvaluated(service, snapshot.members, record.health);
    }
  }

  /** Another object whenever something is known of it that its realservers' weights follow from. */
  getHealth(name: string): ServiceHealth | undefined {
    return this.#services.get(name)?.health;
  }

  /** @param nowMs - on the agent's clock */
  getPolicy(name: string, nowMs: number): ServicePolicy {
    const health = this.getHealth(name);
    return {
      isFailOpen: (realserver) => health !== undefined && isKeptByFailOpen(health, realserver),
      servedMs: (realserver) => nowMs - (health?.servingSince.get(realserver) ?? nowMs),
      isSorryActive: health?.isSorryActive ?? false,
    };
  }

  /**
   * What has not changed stays the same object: the state stream looks for that.
   * @param wallOf - epoch ms of a time on the agent's monotonic clock
   */
  states(toEpochMs: (monotonicMs: number) => number): PolicyState[] {
    const nowMs = this.#options.clock.now();
    const offset = toEpochMs(0);
    return [...this.#services.values()].map((record) => {
      const { service, health, reported } = record;
      const sorry = this.#members.getSorryHealth(service);
      const inputs = [health, sorry, offset];
      // Only a slow start ends by the mere passing of time.
      if (reported?.state.rising.length === 0 && inputs.every((item, index) => item === reported.inputs[index]))
        return reported.state;
      const state = buildPolicyState(service, health, sorry, nowMs, toEpochMs);
      record.reported = { inputs, state };
      return state;
    });
  }

  /** The probes that judge a realserver, or the sorry server, in a service. */
  getProbeKeys(service: string, realserver: string): readonly string[] {
    return this.#members.getProbeKeys(service, realserver);
  }

  /** How well each service is seen from here. */
  getReachability(): ReadonlyMap<string, Reachability> {
    const nowMs = this.#options.clock.now();
    return new Map(
      [...this.#services].map(([name, { health, rules, snapshot }]) => [
        name,
        snapshot === null ? 'poor' : evaluateReachability(health, rules, snapshot.enabledCount, nowMs),
      ]),
    );
  }

  /** Whether too little is left of a service to be hard on one that flaps. */
  hasLostQuorum(service: string): boolean {
    return this.#services.get(service)?.health.quorum === 'down';
  }
}

function buildRules(service: ServiceConfig): ServiceRules {
  return {
    quorum: service.quorum,
    failOpen: computeFailOpenRules(service),
    startsUp: service.start === 'up',
    hasSorry: service.sorry !== null,
  };
}
