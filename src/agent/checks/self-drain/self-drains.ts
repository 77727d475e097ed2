/**
 * Keeps the drains that realservers have asked for. They act like an operator's drain, but each director learns of them
 * by itself, and they never change the operators' list.
 */

import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { findSchedulerObjections } from '../../../model/config/drain-policy.ts';
import { indexServices } from '../../../model/config/find-service.ts';
import { getNewName, type Renames } from '../../../model/config/renames.ts';
import { DEFAULT_SELF_DRAIN } from '../../../model/config/schema/self-drain.ts';
import type { DrainQuestion } from '../../../model/config/self-drain-protocol.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../../model/destination-label.ts';
import type { Finding } from '../../../model/finding.ts';
import { memoize } from '../../../model/memoize.ts';
import type { SelfDrainState } from '../../../model/status/agent-state.ts';
import { findSetWeight } from '../../../model/table/destination-weight.ts';
import type { Override } from '../../../model/table/weight-override.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { type CheckState, combineStates } from '../health/check-state.ts';
import type { CheckedDestination } from '../health/probes-from-config.ts';
import { chooseNeeded, hasReturned, isOverdue, isPassing, type SelfDrain } from '../health/self-drain.ts';
import type { AskRealserver, DrainReply } from '../probes/drain-question.ts';
import { logSelfDrainChanges, type SelfDrainChange } from './events.ts';
import { type Membership, Questioner } from './questioner.ts';
import { SelfDrainStore } from './store.ts';

export interface SelfDrainsOptions extends Runtime {
  readonly runtimeFolder: string;
  readonly askRealserver: AskRealserver;
  /** The operators' drains and weights. */
  readonly overrides: () => readonly Override[];
  /** Returns the states of the checks of a destination, which is given by its label. */
  readonly listChecks: (service: string, realserver: string) => CheckState[];
  readonly countConnections: (addresses: ReadonlySet<Address>) => number;
  readonly onResult: (cause: string) => void;
  readonly onHealthChange: () => void;
}

/** A host and an HTTP status can drain the same realserver, and each ends by itself. */
function toKey({ service, address }: Membership, isStatus: boolean): string {
  return `${service} ${address} ${isStatus}`;
}

const groupByAddress = memoize(({ realservers }: ServiceConfig) => Map.groupBy(realservers, ({ address }) => address));
const indexFirstRips = memoize(
  ({ realservers }: Config) => new Map(realservers.map(({ name, rips }) => [name, rips[0]])),
);

export class SelfDrains {
  /** The list is replaced after each change, so callers can compare it by identity. */
  states: readonly SelfDrainState[] = [];
  readonly #options: SelfDrainsOptions;
  readonly #store: SelfDrainStore;
  readonly #questioner: Questioner;
  readonly #drains = new Map<string, SelfDrain>();
  /** The drains that have begun since the last update. */
  readonly #fresh = new Set<string>();
  #config: Config | null = null;
  /** `SERVICE NAME` and `SERVICE NAME:PORT` for each draining realserver. */
  #names: ReadonlySet<string> = new Set();
  #merged: { readonly inputs: readonly unknown[]; readonly list: readonly Override[] } = { inputs: [], list: [] };

  constructor(options: SelfDrainsOptions) {
    this.#options = options;
    this.#store = new SelfDrainStore(options);
    for (const drain of this.#store.read(options.clock.now())) this.#set(drain);
    this.#questioner = new Questioner({
      ...options,
      buildQuestion: (memberships) => this.#buildQuestion(memberships),
      onReply: (memberships, reply) => this.#onReply(memberships, reply),
      isReachable: (own) => this.#listChecks(own).some((check) => isPassing(check) && check.latencyMs !== null),
    });
  }

  configure(config: Config | null, renames: Renames): void {
    if (config === null && this.#config === null) return;
    const before = [...this.#drains.values()];
    const isFirst = this.#config === null;
    this.#config = config;
    this.#drains.clear();
    for (const drain of before) {
      const service = isFirst ? drain.service : (getNewName(renames.services, drain.service) ?? '');
      if (this.#listDestinations({ ...drain, service }).length > 0) this.#set({ ...drain, service });
    }
    this.#questioner.configure(config);
    this.#publish();
  }

  stop(): void {
    this.#questioner.configure(null);
  }

  askEarly(service: string): void {
    this.#questioner.askEarly(service);
  }

  get alarms(): Finding[] {
    return this.#questioner.alarms;
  }

  /** Whether a realserver, given by its name or label, drains itself. A failed check is then no fault. */
  has(service: string, realserver: string): boolean {
    return this.#names.size > 0 && this.#names.has(`${service} ${realserver}`);
  }

  /** Returns a drain for each released realserver, followed by the operators' overrides. The first match counts. */
  get overrides(): readonly Override[] {
    const [own, { states }] = [this.#options.overrides(), this];
    if (states.length === 0) return own;
    if (this.#merged.inputs[0] === own && this.#merged.inputs[1] === states) return this.#merged.list;
    const drains = states.flatMap(({ realserver, service, reason, since, isNeeded }) =>
      isNeeded ? [] : { realserver, service, weight: 0, owner: realserver, reason, since, until: null },
    );
    this.#merged = { inputs: [own, states], list: [...drains, ...own] };
    return this.#merged.list;
  }

  /** Call this for each probe that gets the `draining_status`. */
  onDrainingStatus(users: readonly CheckedDestination[]): void {
    const until = this.#options.clock.wall();
    for (const { service, realserver } of users) {
      const address = this.#findService(service)?.realservers.find(({ name }) => name === realserver)?.address;
      if (address === undefined) continue;
      const known = this.#drains.get(toKey({ service, address }, true));
      this.#confirm({ service, address }, { reason: 'status', hasLeft: false, until: known?.until ?? until });
    }
  }

  /** Ends the drains that are over, and decides which realservers are needed. Call it before the services' evaluation. */
  update(): void {
    if (this.#drains.size === 0) return;
    const changes = [...this.#drains].flatMap(([key, drain]) => this.#follow(key, drain));
    for (const name of new Set(this.#drains.values().map(({ service }) => service))) {
      const service = this.#findService(name);
      if (service !== undefined) changes.push(...this.#decide(service));
    }
    this.#fresh.clear();
    logSelfDrainChanges(this.#options.journal, changes);
    this.#publish();
  }

  #follow(key: string, before: SelfDrain): SelfDrainChange[] {
    const nowMs = this.#options.clock.now();
    const checks = this.#listChecks(before).filter(({ isRole }) => !isRole);
    const drain = { ...before, hasFailed: before.hasFailed || checks.some(({ lastError }) => lastError !== null) };
    this.#set(drain);
    const { returnWithinMs } = this.#config?.selfDrain ?? DEFAULT_SELF_DRAIN;
    // A check with a long interval repeats its status late.
    const isLate = isOverdue(drain, returnWithinMs, nowMs) && (drain.reason !== 'status' || drain.hasFailed);
    const kind = hasReturned(drain, checks, nowMs) ? 'ended' : isLate ? 'overdue' : undefined;
    if (kind === undefined) return [];
    this.#drains.delete(key);
    return [{ ...this.#toState(drain), kind }];
  }

  #decide(service: ServiceConfig): SelfDrainChange[] {
    const members = service.realservers
      .filter(({ unused }) => !unused)
      .map((own) => ({
        address: own.address,
        host: (this.#config && indexFirstRips(this.#config).get(own.name)) ?? own.address,
        weight: this.#weigh(service, own),
        drains: [false, true].flatMap(
          (isStatus) => this.#drains.get(toKey({ service: service.name, address: own.address }, isStatus)) ?? [],
        ),
      }));
    const needed = chooseNeeded(members, service.quorum.weight);
    // Such a scheduler would refuse the clients of a realserver with weight 0.
    const needsAll = findSchedulerObjections(service).length > 0;
    return [...new Set(members.flatMap(({ drains }) => drains))].flatMap((before) => {
      const drain = { ...before, isNeeded: needsAll || needed.has(before.address) };
      const key = this.#set(drain);
      const isSame = drain.isNeeded === before.isNeeded && !this.#fresh.has(key);
      return isSame ? [] : { ...this.#toState(drain), kind: drain.isNeeded ? 'deferred' : 'started' };
    });
  }

  #weigh(service: ServiceConfig, destination: DestinationConfig): number {
    const { overrides, clock, listChecks } = this.#options;
    const checks = listChecks(service.name, getDestinationLabel(service, destination));
    if (!checks.every(isPassing)) return 0;
    const set = findSetWeight(service, destination, { overrides: overrides(), wallMs: clock.wall() });
    return set ?? combineStates(checks).weight ?? destination.weight;
  }

  #publish(): void {
    const drains = [...this.#drains.values()];
    this.#store.save(drains);
    const states = drains.map((drain) => this.#toState(drain));
    const names = drains.flatMap((drain) =>
      this.#listDestinations(drain).flatMap(({ name, port }) =>
        [name, `${name}:${port}`].map((own) => `${drain.service} ${own}`),
      ),
    );
    this.#names = new Set(names);
    if (JSON.stringify(states) === JSON.stringify(this.states)) return;
    this.states = states;
    this.#options.onHealthChange();
  }

  #buildQuestion(memberships: readonly Membership[]): DrainQuestion {
    const keys = this.#drains.size === 0 ? [] : memberships.map((own) => toKey(own, false));
    if (keys.length === 0 || keys.some((key) => !this.#drains.has(key) || this.#fresh.has(key)))
      return { decision: 'undecided', connections: 0 };
    return {
      decision: keys.some((key) => this.#drains.get(key)?.isNeeded) ? 'needed' : 'released',
      connections: this.#options.countConnections(new Set(memberships.map(({ address }) => address))),
    };
  }

  #onReply(memberships: readonly Membership[], reply: DrainReply): void {
    const isAnswer = reply !== 'denied' && 'reason' in reply;
    for (const membership of isAnswer || this.#drains.size > 0 ? memberships : []) {
      const known = this.#drains.get(toKey(membership, false));
      if (isAnswer) this.#confirm(membership, reply);
      else if (known) this.#set({ ...known, isDenied: reply === 'denied' });
    }
  }

  #confirm({ service, address }: Membership, answer: Pick<SelfDrain, 'reason' | 'hasLeft' | 'until'>): void {
    const { clock, onResult } = this.#options;
    const key = toKey({ service, address }, answer.reason === 'status');
    const known = this.#drains.get(key);
    const { since = clock.wall(), isNeeded = true } = known ?? {};
    this.#set({ service, address, ...answer, since, isNeeded, seenMs: clock.now(), hasFailed: false, isDenied: false });
    if (known === undefined) this.#fresh.add(key);
    if (known?.hasLeft !== answer.hasLeft) onResult('a realserver drains itself');
  }

  #set(drain: SelfDrain): string {
    const key = toKey(drain, drain.reason === 'status');
    this.#drains.set(key, drain);
    return key;
  }

  #toState(drain: SelfDrain): SelfDrainState {
    const { service, address, reason, since, isNeeded } = drain;
    return { realserver: this.#listDestinations(drain)[0]?.name ?? address, service, reason, since, isNeeded };
  }

  #findService(name: string): ServiceConfig | undefined {
    return this.#config === null ? undefined : indexServices(this.#config.services).get(name);
  }

  #listDestinations({ service: name, address }: Membership): readonly DestinationConfig[] {
    const service = this.#findService(name);
    return (service && groupByAddress(service).get(address)) ?? [];
  }

  #listChecks(membership: Membership): CheckState[] {
    const service = this.#findService(membership.service);
    return this.#listDestinations(membership).flatMap((own) =>
      service === undefined ? [] : this.#options.listChecks(service.name, getDestinationLabel(service, own)),
    );
  }
}
