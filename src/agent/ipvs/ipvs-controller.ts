/**
 * Verdicts and overrides give the table that the kernel shall have, and what the kernel has is compared with it. Probes run here,
 * the pure rules are in src/agent/checks/health and src/agent/ipvs/table.
 */

import { CheckNotes } from '../checks/check-events.ts';
import { NO_PROBES, type ProbeSpec, probePlan } from '../checks/health/probe-plan.ts';
import { adopted, formerOf } from '../checks/initial-probe-state.ts';
import { ProbePaths } from '../checks/probe-paths.ts';
import { Prober } from '../checks/prober.ts';
import { inPathProbe } from '../checks/probes/in-path.ts';
import type { Probe } from '../checks/probes/probe-factory.ts';
import { Policies, type PoliciesOptions } from '../checks/service-policies.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Firewall } from '../kernel/firewall.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { OverrideStore } from '../overrides/override-store.ts';
import type { Journal } from '../runtime/journal.ts';
import { MasterOnly } from './master-only-services.ts';
import { Comparisons, RECONCILE_MS } from './reconcile-loop.ts';
import { KeptSurroundings } from './settings-reconciler.ts';
import type { Circumstances, DesiredService } from './table/desired-table.ts';
import { KeptDesired } from './table/desired-table-cache.ts';
import type { Marking } from './table/fwmark-rules.ts';
import { overrideFor } from './table/override.ts';
import { isReservedMark } from './table/relay.ts';
import type { Role } from './table/standby-services.ts';
import { TableKeeper, type TableKeeperOptions, type TableView } from './table-reconciler.ts';

export interface BalancingOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly ipvs: Ipvs;
  readonly firewall: Firewall;
  readonly journal: Journal;
  readonly probeOf: (spec: ProbeSpec) => Probe;
  readonly overrides: OverrideStore;
  readonly ownershipPath: string;
  /** Of what was lent to in-path probes. */
  readonly leasesPath: string;
  readonly policy: Pick<PoliciesOptions, 'toldQuorum' | 'onNews' | 'onLook'>;
  /** What planned hand-overs need beside the configuration's services. */
  readonly relays: {
    readonly services: () => readonly DesiredService[];
    readonly markings: () => readonly Marking[];
  };
  readonly forgetting: TableKeeperOptions['forgetting'];
  readonly reschedule: TableKeeperOptions['reschedule'];
  readonly onVerdict: () => void;
  /** After every comparison with the kernel. */
  readonly onCompared: () => void;
}

const NOTHING: readonly DesiredService[] = [];

export class Balancing {
  readonly prober: Prober;
  readonly policies: Policies;
  readonly #options: BalancingOptions;
  readonly #table: TableKeeper;
  readonly #paths: ProbePaths;
  readonly #surroundings: KeptSurroundings;
  readonly #comparisons: Comparisons;
  readonly #masterOnly = new MasterOnly(() => this.#table.view.entries);
  readonly #desired = new KeptDesired();
  #stored: StoredConfig | null = null;
  #compared: readonly DesiredService[] = [];
  #isUrgent = false;
  /** Another role is to be followed, at the next turn. */
  #follows = false;
  /** What the kernel had at the start is known. */
  #isAdopted = false;

  constructor(options: BalancingOptions) {
    const { clock, random, ipvs, firewall, journal, probeOf, ownershipPath, leasesPath, forgetting } = options;
    const wall = (): number => clock.wall();
    this.#options = options;
    this.#table = new TableKeeper({
      ipvs,
      journal,
      ownershipPath,
      wall,
      forgetting,
      reschedule: options.reschedule,
      withdrawn: () => this.#masterOnly.withdrawn(this.#stored),
      isOurs: (id) => id.kind === 'mark' && this.#stored !== null && isReservedMark(this.#stored.config, id.mark),
    });
    this.#paths = new ProbePaths({
      ipvs,
      journal,
      wall,
      leasesPath,
      lameDucks: () => this.#masterOnly.lameDucks,
      changes: () => this.#table.ownChanges,
    });
    this.#surroundings = new KeptSurroundings({ clock, journal, ipvs, firewall, retryMs: RECONCILE_MS });
    this.#comparisons = new Comparisons({
      clock,
      onCompared: options.onCompared,
      compare: (why) => this.#reconcile(why),
      onTick: () => void this.#surround(false).catch((error: Error) => this.#noteFailure(error)),
      onFailure: (error) => this.#noteFailure(error),
    });
    const notes = new CheckNotes(journal, () => this.prober.plan);
    // Who has just become MASTER asks at once.
    const spread = (): number => (this.#isUrgent ? 0 : random());
    this.prober = new Prober({
      clock,
      random: spread,
      probeOf: (spec) => (spec.path === undefined ? probeOf(spec) : inPathProbe(spec, this.#paths, probeOf)),
      damps: ({ key }) => !this.prober.plan.users.get(key)?.some(({ service }) => this.policies.isDesperate(service)),
      isDrained: ({ key }) =>
        (this.prober.plan.users.get(key) ?? []).every(
          ({ realserver, service }) => overrideFor(options.overrides.all, realserver, service, wall())?.weight === 0,
        ),
      onVerdict: (...news) => {
        this.because(notes.verdict(...news));
        options.onVerdict();
      },
      onWeight: (...news) => {
        const cause = notes.weight(...news);
        if (cause !== null) this.because(cause);
      },
    });
    const { overrides, policy } = options;
    this.policies = new Policies({ ...policy, clock, prober: this.prober, overrides: () => overrides.all });
  }

  /** Takes over what the kernel has, then goes on comparing until {@link stop}. */
  async start(stored: StoredConfig | null): Promise<void> {
    await this.#comparisons.within(async () => {
      if (stored?.config.ipvs.onStart === 'flush') await this.#table.flush();
      this.#stored = stored;
      await this.#comparisons.now('the agent has started');
      this.#comparisons.told();
      const surrounded = this.#surround(true);
      if (stored?.config.services.some(({ mark }) => mark !== null)) await surrounded;
      // Nobody waits for what no service needs: on a busy host, a firewall's programs take longer than a start may.
      else surrounded.catch((error: Error) => this.#noteFailure(error));
    });
    this.#comparisons.begin();
  }

  /** Puts a configuration in force. @returns what the kernel refused, one sentence each */
  configure(stored: StoredConfig | null): Promise<readonly string[]> {
    return this.#comparisons.within(() => {
      this.#adopt(stored);
      return this.#settle('the configuration has changed');
    });
  }

  /** What the VRRP process says of its instances: some services are served by the MASTER alone. */
  follow(roles: readonly Role[]): void {
    const isNews = this.#masterOnly.hear(roles, this.#stored);
    // Reports go on coming while one comparison lasts; the last of them counts.
    if (!isNews || this.#follows || this.#comparisons.isStopped) return;
    this.#follows = true;
    this.#comparisons.within(() => this.#followNow()).catch((error: Error) => this.#noteFailure(error));
  }

  async #followNow(): Promise<void> {
    this.#follows = false;
    if (this.#comparisons.isStopped) return;
    this.#isUrgent = true;
    try {
      this.#adopt(this.#stored);
    } finally {
      this.#isUrgent = false;
    }
    await this.#settle('this director has another role');
  }

  /** Names of services that are left alone here while another director is MASTER. */
  get waiting(): readonly string[] {
    return this.#masterOnly.waiting;
  }

  /** Compares soon, because of something that has happened. */
  because(cause: string): void {
    this.#comparisons.because(cause);
  }

  /** Compares because of something that has happened, and waits for it. */
  apply(cause: string): Promise<void> {
    return this.#comparisons.apply(cause);
  }

  /** The same, and marks of relays that are not there yet. */
  async applyWithMarks(cause: string): Promise<void> {
    await Promise.all([this.apply(cause), this.hasMarks ? undefined : this.#surround(true)]);
  }

  /** Packets get the marks that services and relays want. */
  get hasMarks(): boolean {
    return this.#stored !== null && this.#surroundings.hasMarks(this.#stored, this.#options.relays.markings());
  }

  get view(): TableView {
    const { view } = this.#table;
    return { ...view, errors: [...view.errors, ...this.#surroundings.errors] };
  }

  /** Of the kernel's connection sync, or null: there is nobody to tell. */
  get sync(): KeptSurroundings['sync'] {
    return this.#surroundings.sync;
  }

  /** What the table was compared with last. */
  get compared(): readonly DesiredService[] {
    return this.#compared;
  }

  /** After a look at the policies. */
  #wanted(): readonly DesiredService[] {
    if (this.#stored === null) return NOTHING;
    const { clock, overrides, relays } = this.#options;
    const nowMs = clock.now();
    const { services } = this.#masterOnly.served(this.#stored);
    const circumstances: Circumstances = {
      judge: (service, realserver) => {
        const { sinceMs, ...judged } = this.prober.judge(this.policies.probesOf(service, realserver));
        return { ...judged, forMs: nowMs - sinceMs };
      },
      policy: (service) => this.policies.policyOf(service, nowMs),
      overrides: overrides.all,
      wallMs: clock.wall(),
    };
    const others = [...relays.services(), ...this.#paths.services];
    return this.#desired.table(services, circumstances, (service) => this.policies.standingOf(service), others);
  }

  /** Why realservers cannot be asked by the way of clients, a sentence each. */
  get unasked(): readonly string[] {
    return this.#paths.problems;
  }

  /** IPVS is programmed, and every check was answered once. */
  get isReady(): boolean {
    return (
      this.#stored !== null && this.#isAdopted && this.view.errors.length === 0 && !this.prober.awaitsFirstVerdicts
    );
  }

  /** @param isForGood - no next process goes on with it: what was lent for drains is given back, and `on_stop` holds */
  async stop(isForGood: boolean): Promise<void> {
    this.#comparisons.stop();
    this.prober.stop();
    await this.#comparisons.within(async () => {
      if (!isForGood) return;
      this.#options.reschedule(false);
      if (this.#stored?.config.ipvs.onStop === 'flush') await this.#table.clear();
    });
  }

  /** Nothing is asked before it is known what the kernel had at the start: that is what the checks begin with. */
  #adopt(stored: StoredConfig | null, isStart = false): void {
    this.#stored = stored;
    if (!this.#isAdopted) return;
    const { entries } = this.#table.view;
    this.#masterOnly.settle(stored);
    const config = stored && this.#masterOnly.served(stored);
    this.policies.configure(config, entries);
    if (stored === null || config === null) {
      this.#paths.configure(NO_PROBES, null);
      this.prober.configure(NO_PROBES);
      return;
    }
    const plan = probePlan(config, stored.self);
    this.#paths.configure(plan, stored);
    const former = isStart ? null : formerOf(this.prober, this.#options.clock.now());
    this.prober.configure(plan, adopted(config, plan, entries, former));
  }

  /** @returns whether it is known what the kernel had before anything is done to it */
  async #takeOver(): Promise<boolean> {
    if (this.#isAdopted) return true;
    this.#isAdopted = await this.#table.adopt((this.#stored?.config.services.length ?? 0) > 0);
    if (this.#isAdopted) this.#adopt(this.#stored, true);
    return this.#isAdopted;
  }

  async #settle(cause: string): Promise<readonly string[]> {
    await this.#comparisons.now(cause);
    await this.#surround(true);
    this.#comparisons.told();
    return this.view.errors;
  }

  /** Not in the turns of the table, which must not wait for programs. */
  async #surround(isUrgent: boolean): Promise<void> {
    if (this.#stored === null || this.#comparisons.isStopped) return;
    await this.#surroundings.settle(this.#stored, this.#options.relays.markings(), isUrgent);
  }

  #noteFailure({ message }: Error): void {
    this.#options.journal.note('error', 'agent', `reconciling failed: ${message}`);
  }

  async #reconcile(why: string | null): Promise<void> {
    if (!(await this.#takeOver())) return;
    this.policies.look();
    this.#compared = this.#wanted();
    await this.#table.reconcile(this.#compared, why);
  }
}
