/**
 * Evaluates the service-level policies (quorum, writer, standbys, fail-open, sorry server, suspects, slow start) and keeps
 * their state. The decision logic, which does no I/O, is in checks/health.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Config } from '../../model/config/config.ts';
import { getNewName, NO_RENAMES } from '../../model/config/renames.ts';
import { canHaveSuspects } from '../../model/config/scheduler-traits.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../model/destination-label.ts';
import type { PolicyState } from '../../model/status/agent-state.ts';
import type { WriterReport } from '../../model/status/roles-and-standbys.ts';
import { DEFAULT_POLICY } from '../../model/table/desired-table.ts';
import type { ServicePolicy } from '../../model/table/table-inputs.ts';
import { formatNote } from './fail-back-notes.ts';
import { carryHealth, type HealthOfService } from './health/carry-over.ts';
import { computeFailOpenRules } from './health/fail-open.ts';
import type { WriterFacts, WriterState } from './health/one-writer.ts';
import type { Quorum } from './health/quorum.ts';
import { listServiceChanges, type ServiceChange, summarizeServiceChanges } from './health/service-events.ts';
import {
  createServiceHealth,
  type ServiceHealth,
  type ServiceRules,
  updateServiceHealth,
  WITHDRAWAL_MS,
} from './health/service-health.ts';
import type { ServiceMember } from './health/service-member.ts';
import { INACTIVE_RATING, rateService, type ServiceRating } from './health/service-rating.ts';
import type { Lead } from './health/standbys.ts';
import { findCheckControlledWeights, inferServiceHealth, resumeSlowStarts } from './initial-service-state.ts';
import type { KernelWeights } from './kernel-weights.ts';
import {
  identifyWriter,
  type MemberSnapshot,
  RealserverStateCache,
  type RealserverStateCacheOptions,
} from './realserver-state-cache.ts';
import { buildServicePolicy } from './service-policy.ts';
import { buildPolicyState } from './service-policy-report.ts';
import { describeWriter, listWriterChanges } from './writer-report.ts';

/** A director that has just had clients joins no wait, because the peer is about to follow it instead. */
const FOLLOW_MS = 4_000;

interface LeadFacts {
  readonly lead: Lead | undefined;
  readonly isServed: boolean;
}

export interface ServicePoliciesOptions extends RealserverStateCacheOptions {
  /** Returns the quorum state that was last passed to the notify commands, by this agent process or a previous one. */
  readonly getNotifiedQuorum: (service: string) => Quorum;
  /** Returns a function that says what the peers do with a service that has standbys. */
  readonly readLeads?: () => (service: ServiceConfig) => LeadFacts;
  readonly writers?:
    | {
        readonly createState: (service: ServiceConfig, serving: string | null) => WriterState;
        readonly readFacts: () => (service: ServiceConfig) => WriterFacts;
        /** Called when a peer has another writer, or doubts its writer. */
        readonly onNews: (service: string) => void;
      }
    | undefined;
  readonly onEvent: (event: ServiceChange) => void;
  /** Called with the same changes, but only once for those that many services have in common. */
  readonly onSummary?: (event: ServiceChange) => void;
  readonly onSuspect?: (service: string, member: ServiceMember) => void;
  /** Called after evaluating a service whose state may have changed. */
  readonly onEvaluated: (service: ServiceConfig, members: readonly ServiceMember[], health: ServiceHealth) => void;
}

interface ServiceRecord {
  readonly service: ServiceConfig;
  rules: ServiceRules;
  health: ServiceHealth;
  /** Replaces `health` as the starting point of the next evaluation. The events still describe the change of `health`. */
  restored?: ServiceHealth | undefined;
  rating?: ServiceRating;
  writer?: WriterReport | undefined;
  /** When this director last had the clients of a service with standbys. */
  servedMs?: number;
  /** How often a realserver has become suspect. */
  suspicions: number;
  /**
   * The realserver weights found in the kernel at agent start-up. They are used to resume slow starts that the restart
   * interrupted. After `untilMs` they are ignored, because any such slow start has ended by then.
   */
  readonly adopted: { readonly weights: Map<string, number>; readonly untilMs: number };
  /** The realserver states that `health` was computed from; null before the first evaluation. */
  snapshot: MemberSnapshot | null;
  reported: { readonly inputs: readonly unknown[]; readonly state: PolicyState } | null;
}

export type ServiceWithReserves = Pick<ServiceRecord, 'service' | 'health' | 'writer'>;

export class ServicePolicies {
  readonly #options: ServicePoliciesOptions;
  readonly #members: RealserverStateCache;
  #services = new Map<string, ServiceRecord>();

  constructor(options: ServicePoliciesOptions) {
    this.#options = options;
    this.#members = new RealserverStateCache(options);
  }

  /**
   * Applies a new configuration. Existing services keep their policy state, also under a new name. The initial state
   * of a new service is derived from the IPVS table.
   */
  configure(config: Config | null, weights: KernelWeights, renames = NO_RENAMES): void {
    const before = new Map([...this.#services].map(([name, record]) => [getNewName(renames.services, name), record]));
    const nowMs = this.#options.clock.now();
    this.#services = new Map(
      (config?.services ?? []).map((service) => {
        const record = before.get(service.name);
        if (record?.service === service) return [service.name, record];
        const previousHealth = record && carryHealth(record, service);
        const notifiedQuorum = this.#options.getNotifiedQuorum(service.name);
        const health = this.#withWriter(
          service,
          previousHealth ?? createServiceHealth(nowMs, inferServiceHealth(service, weights, nowMs, notifiedQuorum)),
        );
        const adopted = {
          weights: previousHealth ? new Map<string, number>() : findCheckControlledWeights(service, weights),
          untilMs: nowMs + service.slowStartMs,
        };
        const [rules, suspicions] = [buildRules(service), record?.suspicions ?? 0];
        const writer = service.oneWriter && record?.writer;
        return [service.name, { service, rules, health, writer, suspicions, adopted, snapshot: null, reported: null }];
      }),
    );
  }

  #withWriter(service: ServiceConfig, health: ServiceHealth): ServiceHealth {
    if (Boolean(service.oneWriter) === (health.writer !== undefined)) return health;
    const [first, second] = service.realservers.filter((own) =>
      health.servingSince.has(getDestinationLabel(service, own)),
    );
    const serving = first === undefined || second !== undefined ? null : identifyWriter(service, first);
    return { ...health, writer: service.oneWriter && this.#options.writers?.createState(service, serving) };
  }

  listWriters(): ReadonlyMap<ServiceConfig, WriterState> {
    return new Map(
      this.#services.values().flatMap(({ service, health: { writer } }) => (writer ? [[service, writer]] : [])),
    );
  }

  copyHealth(): HealthOfService[] {
    return [...this.#services.values()].map(({ service, health }) => ({ service, health }));
  }

  /** Lists the services that have standbys or one writer. */
  listWithReserves(): ServiceWithReserves[] {
    return [...this.#services.values()].filter(({ service }) => service.failBack ?? service.oneWriter);
  }

  /** @param listServed - returns the services for which this director has clients */
  listFailBackNotes(listServed: () => ReadonlySet<string>): string[] {
    const records = [...this.#services.values()].filter(({ service, rating }) => service.failBack && rating);
    const served = records.length === 0 ? undefined : listServed();
    return records.flatMap(({ service, health }) => (served?.has(service.name) ? formatNote(service, health) : []));
  }

  /** Continues from an earlier state, so that neither the hysteresis of the quorum nor a slow start applies. */
  restoreHealth(name: string, earlier: HealthOfService): void {
    const record = this.#services.get(name);
    if (record === undefined) return;
    const health = carryHealth(earlier, record.service);
    const servingSince = new Map([...record.health.servingSince, ...health.servingSince]);
    Object.assign(record, { restored: { ...health, servingSince, writer: record.health.writer }, snapshot: null });
  }

  evaluate(): void {
    const { clock, onEvent, onEvaluated } = this.#options;
    const nowMs = clock.now();
    this.#members.refreshOverrides();
    const changes: ServiceChange[] = [];
    let getLead: ((service: ServiceConfig) => LeadFacts) | undefined;
    let getFacts: ((service: ServiceConfig) => WriterFacts) | undefined;
    for (const record of this.#services.values()) {
      const { service, adopted } = record;
      if (service.oneWriter) {
        getFacts ??= this.#options.writers?.readFacts();
        this.#followWriters(record, getFacts?.(service));
      }
      if (service.failBack !== undefined) {
        getLead ??= this.#options.readLeads?.();
        followLead(record, nowMs, getLead?.(service));
      }
      const { rules } = record;
      const snapshot = this.#members.getSnapshot(service);
      if (snapshot === record.snapshot && !isTimeDependent(record.health, nowMs)) continue;
      record.snapshot = snapshot;
      const before =
        nowMs < adopted.untilMs
          ? resumeSlowStarts(record.health, service, adopted.weights, snapshot.members, nowMs)
          : record.health;
      record.health = updateServiceHealth(record.restored ?? before, rules, snapshot.members, snapshot.sorry, nowMs);
      record.restored = undefined;
      record.rating = rateService(record.health, rules, snapshot.members);
      const own = [...listServiceChanges(service, rules, before, record.health), ...reportWriter(record)];
      for (const event of own) onEvent(event);
      changes.push(...own);
      this.#countSuspects(record, before, snapshot.members);
      onEvaluated(service, snapshot.members, record.health);
    }
    for (const event of summarizeServiceChanges(changes)) this.#options.onSummary?.(event);
  }

  #followWriters(record: ServiceRecord, writer: WriterFacts | undefined): void {
    const { service, rules } = record;
    if (isDeepStrictEqual(writer, rules.writer)) return;
    const summarize = (facts?: WriterFacts) => facts?.peers.map((peer) => `${peer.writer} ${peer.vouches}`).join();
    if (summarize(writer) !== summarize(rules.writer)) this.#options.writers?.onNews(service.name);
    Object.assign(record, { rules: { ...rules, writer }, snapshot: null });
  }

  #countSuspects(record: ServiceRecord, before: ServiceHealth, members: readonly ServiceMember[]): void {
    const { suspects } = record.health;
    if (suspects.size === 0) return;
    for (const member of members.filter(({ name }) => suspects.has(name) && !before.suspects.has(name))) {
      record.suspicions += 1;
      this.#options.onSuspect?.(record.service.name, member);
    }
  }

  /**
   * Returns the health state of a service. The result is a new object whenever something that affects the realservers'
   * weights has changed, so callers can compare by identity.
   */
  getHealth(name: string): ServiceHealth | undefined {
    return this.#services.get(name)?.health;
  }

  /**
   * Returns the service-wide decisions (fail-open, slow start, sorry server) that affect the weights of a service's
   * realservers.
   * @param nowMs - the current time on the monotonic clock, in ms
   */
  getPolicy(name: string, nowMs: number): ServicePolicy {
    const record = this.#services.get(name);
    if (record === undefined) return DEFAULT_POLICY;
    return buildServicePolicy(record.health, record.rules, record.snapshot?.members ?? [], nowMs);
  }

  /**
   * Returns the policy state of every service. For an unchanged state, the same object is returned again, so the state
   * stream can skip it.
   * @param toEpochMs - converts monotonic ms to epoch ms
   */
  states(toEpochMs: (monotonicMs: number) => number): PolicyState[] {
    const nowMs = this.#options.clock.now();
    const offset = toEpochMs(0);
    return [...this.#services.values()].map((record) => {
      const { service, health, reported } = record;
      const sorry = this.#members.getSorryHealth(service);
      const inputs = [health, sorry, offset];
      // Reuse the last reported state if its inputs are unchanged. Always rebuild it during a slow start, because a
      // slow start ends after a fixed time without any input changing.
      if (reported?.state.rising.length === 0 && inputs.every((input, index) => input === reported.inputs[index]))
        return reported.state;
      const state = buildPolicyState(record, sorry, nowMs, toEpochMs);
      record.reported = { inputs, state };
      return state;
    });
  }

  getProbeKeys(service: string, realserver: string): readonly string[] {
    return this.#members.getProbeKeys(service, realserver);
  }

  listProbeKeys(service: string): string[] {
    const members = this.#services.get(service)?.snapshot?.members ?? [];
    return members.flatMap(({ name }) => this.getProbeKeys(service, name));
  }

  getRating(service: string): ServiceRating {
    return this.#services.get(service)?.rating ?? INACTIVE_RATING;
  }

  /**
   * Whether the service has lost its quorum. Flap damping is suspended for such a service, because the service needs
   * every realserver back quickly.
   */
  hasLostQuorum(service: string): boolean {
    return this.#services.get(service)?.health.quorum === 'down';
  }
}

function isTimeDependent({ failOpen, standbys, writer }: ServiceHealth, nowMs: number): boolean {
  return failOpen.open !== null || nowMs >= (standbys?.failBackMs ?? Infinity) || writer?.selected === null;
}

function reportWriter(record: ServiceRecord): ServiceChange[] {
  const { service, rules, health, snapshot, writer: before } = record;
  record.writer = describeWriter(health, snapshot?.members ?? [], rules.writer?.hasClients === true);
  return record.writer ? listWriterChanges(service, before, record.writer) : [];
}

function followLead(record: ServiceRecord, nowMs: number, facts?: LeadFacts): void {
  if (facts?.isServed) record.servedMs = nowMs;
  const hasServed = nowMs - (record.servedMs ?? Number.NEGATIVE_INFINITY) < FOLLOW_MS;
  const lead = facts?.lead === 'waiting' && hasServed ? undefined : facts?.lead;
  const { service, rules, health } = record;
  // Standbys that already serve are not taken away again.
  const mayDefer =
    health.standbys === null ||
    (rules.defersStandbys === true && nowMs < health.standbys.sinceMs + rules.failOpen.windowMs + WITHDRAWAL_MS);
  const defersStandbys = service.failBack?.connections === 'reset' && lead === 'normal' && hasServed && mayDefer;
  if (lead !== rules.lead || defersStandbys !== rules.defersStandbys)
    Object.assign(record, { rules: { ...rules, lead, defersStandbys }, snapshot: null });
}

function buildRules(service: ServiceConfig): ServiceRules {
  return {
    quorum: service.quorum,
    failOpen: computeFailOpenRules(service),
    startsUp: service.start === 'up',
    hasSorry: service.sorry !== null,
    failBackAfterMs: service.failBack?.afterMs,
    allowsSuspects: canHaveSuspects(service),
  };
}
