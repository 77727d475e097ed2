/**
 * Announces VIPs while this director can serve them. An announcement is a lease: an address with a lifetime, which the
 * routing daemon exports. A local route accepts the packets, so a withdrawal breaks no connection.
 */

import type { Address } from '../../model/address.ts';
import {
  listAnnouncedVips,
  listAnnouncementsOf,
  listBgpSessions,
  mapAnnouncedServices,
} from '../../model/config/bgp.ts';
import { SYNC_DELAY_MS } from '../../model/config/connection-sync.ts';
import type { AnnouncementConfig } from '../../model/config/schema/bgp.ts';
import type { Rank } from '../../model/rank.ts';
import type { TrackerState } from '../../model/status/agent-state.ts';
import { formatTooFewDirectors } from '../../model/status/announcements.ts';
import type { BgpState } from '../../model/status/bgp-state.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { type AgentView, takeSnapshot } from '../decisions/agent-view.ts';
import { type AnnouncementDecision, decideAnnouncement, listAnnouncingPeers } from '../decisions/announcement.ts';
import type { Shortfall, Verdict } from '../decisions/ranks.ts';
import { TrackedFiles } from '../failover/tracked-files.ts';
import type { AnnouncementNetwork } from '../kernel/announcement-network.ts';
import { hasAny } from '../peer-sync/peer-state.ts';
import { pause } from '../runtime/pause.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { formatStandings, GOOD_STANDING, type Standing } from '../wire/standings.ts';
import { LeaseTable } from './lease-table.ts';
import { RouterLinks } from './router-links.ts';
import { type Bird, SessionMonitor } from './session-monitor.ts';
import { describeWithdrawal, type Withdrawal, WithdrawalStore } from './withdrawal-store.ts';

const TICK_MS = 1_000;
/** BIRD is asked again this soon after a change, so that `status` does not report a new route as missing. */
const EXPORT_DELAY_MS = 100;
/** The time for the routers to move the flows, and for the kernel to send its last connection sync message. */
const LEAVE_MS = SYNC_DELAY_MS;
/** Added to the leases at a restart, because a busy director can need longer than a lease to load the agent. */
const RESTART_GRACE_MS = 20_000;

export interface AnnouncerOptions extends Runtime {
  readonly stateFolder: string;
  readonly announcementNetwork: AnnouncementNetwork;
  readonly bird: Bird;
  readonly view: AgentView;
  readonly listTrackers: (config: AnnouncementConfig) => TrackerState[];
  /** Returns a function that gives a hash of the mh tables of the named services. */
  readonly createDigester: () => (services: readonly string[]) => string;
  /** Called when what the peers should know has changed. */
  readonly onChange: () => void;
}

interface Announcement {
  readonly config: AnnouncementConfig;
  readonly services: readonly string[];
  status: Outcome & { readonly since: number };
  /** undefined until the first decision with this configuration. */
  decision?: AnnouncementDecision;
}

interface Outcome {
  readonly state: keyof typeof EVENTS;
  readonly reason: string | null;
}

const EVENTS = {
  announced: { level: 'notice', code: 'bgp.announced' },
  waiting: { level: 'info', code: 'bgp.waiting' },
  withdrawn: { level: 'warning', code: 'bgp.withdrawn' },
  failed: { level: 'error', code: 'bgp.failed' },
} as const;

function explainAnnouncement({ state, reason }: Outcome, shortfall: Shortfall | undefined): Verdict {
  if (state !== 'announced') {
    const action = state === 'waiting' ? 'claim' : 'abstain';
    return { action, reason: `does not announce, because ${reason ?? 'it is starting'}; it announces when that ends` };
  }
  if (shortfall === undefined)
    return { action: 'stay', reason: 'announces, because no other director ranks higher; it withdraws when one does' };
  return {
    action: 'stay',
    reason: `announces, although ${shortfall.cause}; it withdraws if that lasts and that director announces`,
  };
}

export class Announcer {
  readonly #options: AnnouncerOptions;
  readonly #table: LeaseTable;
  readonly #files: TrackedFiles;
  readonly #monitor: SessionMonitor;
  readonly #withdrawal: WithdrawalStore;
  readonly #links = new RouterLinks();
  readonly #decisions = new Map<string, AnnouncementDecision>();
  #stored: StoredConfig | null = null;
  #announcements: readonly Announcement[] = [];
  #cancelTick = (): void => {};

  constructor(options: AnnouncerOptions) {
    this.#options = options;
    this.#table = new LeaseTable(options.announcementNetwork);
    this.#files = new TrackedFiles({ ...options, onChange: () => this.update() });
    this.#monitor = new SessionMonitor(options.bird, options.journal);
    this.#withdrawal = new WithdrawalStore(options, options.stateFolder);
  }

  /** Adopts the leases that the kernel has. Call this after IPVS has the services of new VIPs, or at the start. */
  configure(stored: StoredConfig | null): void {
    const services = mapAnnouncedServices(stored?.config ?? { services: [] });
    const before = new Map(this.#announcements.map((own) => [own.config.name, own.status]));
    const starting = { state: 'waiting', reason: null, since: this.#options.clock.wall() } as const;
    this.#stored = stored?.config.bgp === undefined ? null : stored;
    this.#announcements = (stored === null ? [] : listAnnouncementsOf(stored.config, stored.self)).map((config) => ({
      config,
      services: [...(services.get(config.name) ?? [])],
      status: before.get(config.name) ?? starting,
    }));
    this.#files.configure(this.#announcements.flatMap(({ config }) => config.track.files));
    this.#monitor.configure(stored === null ? [] : listBgpSessions(stored.config, stored.self).map(({ peer }) => peer));
    this.#cancelTick();
    if (this.#stored === null) this.#tryChange(() => this.#table.removeAll());
    else this.#tick();
  }

  /** Withdraws the VIPs that `next` no longer gives this director, and waits. Call this before IPVS gets `next`. */
  async leave(next: StoredConfig | null): Promise<void> {
    const kept = new Set(next === null ? [] : listAnnouncementsOf(next.config, next.self).flatMap(({ vips }) => vips));
    const losesVip = this.#announcements.some(({ config }) => config.vips.some((vip) => !kept.has(vip)));
    if (!losesVip) return;
    this.#announcements = this.#announcements
      .map((own) => ({ ...own, config: { ...own.config, vips: own.config.vips.filter((vip) => kept.has(vip)) } }))
      .filter(({ config }) => config.vips.length > 0);
    this.update();
    await pause(this.#options.clock, LEAVE_MS);
  }

  /** @param isPermanent - false for a restart. The last-resort routes stay as long as the IPVS table does. */
  async stop(isPermanent: boolean): Promise<void> {
    const stored = this.#stored;
    this.#stored = null;
    this.#cancelTick();
    this.#files.configure([]);
    this.#monitor.configure([]);
    if (stored === null) return;
    const isFlushed = isPermanent && stored.config.ipvs.onStop === 'flush';
    this.#tryChange(() => {
      const kernel = this.#table.read();
      const leases = isPermanent ? new Map() : this.#listLeases(RESTART_GRACE_MS);
      this.#table.write(kernel, { leases, lastResorts: isFlushed ? new Set() : kernel.lastResorts });
    });
    if (!isFlushed) return;
    await pause(this.#options.clock, LEAVE_MS);
    this.#tryChange(() => this.#table.removeAll());
  }

  /** Withdraws all announcements until the next call with undefined. The BGP sessions stay up. */
  setWithdrawal(withdrawal: Withdrawal | undefined): void {
    this.#withdrawal.set(withdrawal);
    this.update();
  }

  /** Lists the announcements that would have fewer than `min_directors` without this director. */
  findWithdrawalObjections(): string[] {
    const stored = this.#stored;
    if (stored === null) return [];
    const view = takeSnapshot(this.#options.view);
    return this.#announcements.flatMap(({ config, status }) => {
      const needed = { announced: config.minDirectors, withdrawn: 0, waiting: 1, failed: 1 }[status.state];
      const { length: count } = listAnnouncingPeers(view, config).filter(
        ({ lastMessage: last }) =>
          last?.hash === stored.hash && last.degradedVips && !hasAny(last.degradedVips, config.vips),
      );
      return count < needed ? [formatTooFewDirectors(config.name, count, needed)] : [];
    });
  }

  get announcedVips(): string[] {
    return this.#listFirstVips(({ status }) => status.state === 'announced');
  }

  /** The first VIP of each announcement for which no peer should rely on this director. */
  get degradedVips(): string[] {
    return this.#listFirstVips(({ decision }) => decision?.isDegraded ?? true);
  }

  get standings(): Standing[] {
    return this.#announcements.map(
      ({ config, decision }) => decision?.standing ?? { ...GOOD_STANDING, vip: config.vips[0] ?? '', isUnready: true },
    );
  }

  /** By the first VIP of each announcement. */
  get ranks(): [string, Rank][] {
    return this.#announcements.flatMap(({ decision }) => (decision ? [[decision.standing.vip, decision.rank]] : []));
  }

  get verdicts(): (Verdict & { readonly name: string })[] {
    return this.#announcements.map(({ config: { name }, status, decision }) => ({
      name,
      ...explainAnnouncement(status, decision?.shortfall),
    }));
  }

  get state(): BgpState | undefined {
    if (this.#stored === null) return undefined;
    const [{ self, config }, withdrawal] = [this.#stored, this.#withdrawal.state];
    const getDigest = this.#options.createDigester();
    const announcements = this.#announcements.map(({ config: own, services, status }) => ({
      name: own.name,
      vips: [...own.vips],
      ...status,
      tableDigest: getDigest(services),
      minDirectors: own.minDirectors,
      isStandby: own.standby.includes(self),
      ...((own.track.scripts ?? own.track.processes) && { trackers: this.#options.listTrackers(own) }),
    }));
    return { daemon: config.bgp?.daemon, announcements, ...this.#monitor.view, ...(withdrawal && { withdrawal }) };
  }

  #listFirstVips(isSelected: (announcement: Announcement) => boolean): string[] {
    return this.#announcements.filter(isSelected).flatMap(({ config }) => config.vips.slice(0, 1));
  }

  #tick(): void {
    const { clock } = this.#options;
    this.#cancelTick = clock.setTimer(clock.now() + TICK_MS, () => this.#tick());
    this.update();
    void this.#monitor.poll();
  }

  /** Decides now, and not at the next renewal of the leases. */
  update(): void {
    const stored = this.#stored;
    if (stored === null) return;
    const describe = (): string => [this.announcedVips, this.degradedVips, formatStandings(this.standings)].join(' ');
    const before = describe();
    let outcomes: readonly Outcome[];
    try {
      outcomes = this.#converge(stored);
    } catch (error) {
      outcomes = this.#announcements.map(() => ({ state: 'failed', reason: (error as Error).message }));
    }
    for (const [index, own] of this.#announcements.entries()) this.#record(own, outcomes[index] ?? own.status);
    if (before === describe()) return;
    const { clock, onChange } = this.#options;
    clock.setTimer(clock.now() + EXPORT_DELAY_MS, () => void this.#monitor.poll());
    onChange();
  }

  #converge(stored: StoredConfig): Outcome[] {
    const [kernel, view] = [this.#table.read(), takeSnapshot(this.#options.view)];
    const withdrawal = this.#withdrawal.state && describeWithdrawal(this.#withdrawal.state);
    const shared = { ...this.#monitor.view, stored, withdrawal, files: this.#files.states() };
    const [leases, lastResorts] = [new Map<Address, number>(), new Set<Address>()];
    const outcomes = this.#announcements.map((own) => {
      const { config, services } = own;
      const hasLease = config.vips.some((vip) => kernel.leases.has(vip));
      const linkUpMs = this.#links.update(config, stored, kernel.links, view.nowMs);
      const facts = { ...shared, config, services, hasLease, linkUpMs, trackers: this.#options.listTrackers(config) };
      const decision = decideAnnouncement(view, facts, this.#decisions.get(config.name));
      this.#decisions.set(config.name, decision);
      own.decision = decision;
      for (const vip of config.vips) {
        if (decision.state === 'announced') leases.set(vip, config.leaseMs / 1000);
        const isKept = decision.state === 'waiting' && kernel.lastResorts.has(vip);
        if (config.lastResort && (decision.state === 'announced' || isKept)) lastResorts.add(vip);
      }
      return decision;
    });
    this.#table.accept(listAnnouncedVips(stored.config));
    this.#table.write(kernel, { leases, lastResorts });
    return outcomes;
  }

  #listLeases(extraMs: number): Map<Address, number> {
    const announced = this.#announcements.filter(({ status }) => status.state === 'announced');
    return new Map(
      announced.flatMap(({ config }) => config.vips.map((vip) => [vip, (config.leaseMs + extraMs) / 1000])),
    );
  }

  #record(own: Announcement, { state, reason }: Outcome): void {
    const { clock, journal } = this.#options;
    const { config, status } = own;
    if (state === status.state && reason === status.reason) return;
    own.status = { state, reason, since: state === status.state ? status.since : clock.wall() };
    const message = `announcement ${config.name}: ${state}${reason === null ? '' : `: ${reason}`}`;
    journal.log(EVENTS[state].level, EVENTS[state].code, message);
  }

  #tryChange(change: () => void): void {
    try {
      change();
    } catch (error) {
      this.#options.journal.log('error', 'bgp.failed', (error as Error).message);
    }
  }
}
