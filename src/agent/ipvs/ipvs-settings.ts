/**
 * What IPVS needs around its table: marking rules for fwmark services, the kernel's timeouts, the two connection sync daemons.
 * Each is read and only changed when it differs: stopping a sync daemon loses what it had not sent yet.
 */

import type { Config } from '../../model/config/config.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import type { Firewall } from '../kernel/firewall.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { IpvsTimeouts, SyncDaemon } from '../wire/ipvs.ts';
import { type FwmarkRule, listFwmarkRules } from './table/fwmark-rules.ts';

type SyncState = NonNullable<AgentState['sync']>;
type Timeouts = { readonly [Key in keyof IpvsTimeouts]: number | null };

/** net/netfilter/ipvs/ip_vs_proto_tcp.c and ip_vs_proto_udp.c. */
const KERNEL_DEFAULT_TIMEOUTS: IpvsTimeouts = { tcpMs: 900_000, tcpFinMs: 120_000, udpMs: 300_000 };

export class IpvsSettings {
  readonly #ipvs: Ipvs;
  readonly #firewall: Firewall;
  /** By role, as they were last started: the kernel rounds what it tells, so that is not what is compared. */
  readonly #started = new Map<SyncDaemon['role'], string>();
  /** As the configuration named them when they were last settled. */
  #timeouts: Timeouts = { tcpMs: null, tcpFinMs: null, udpMs: null };
  #sync: SyncState | null = null;
  #hasNoMarks = false;
  /** What was last made so: what is wanted now and is not the same need not be compared first. */
  #appliedMarks = '';
  #relayMarkError: string | null = null;

  constructor(ipvs: Ipvs, firewall: Firewall) {
    this.#ipvs = ipvs;
    this.#firewall = firewall;
  }

  /** Why the marks of relays, and no others, could not be made, or null: what is missed at a hand-over, and not before. */
  get relayMarkError(): string | null {
    return this.#relayMarkError;
  }

  /** What runs of the sync daemons since they were settled last, or null: none are wanted. */
  get sync(): SyncState | null {
    return this.#sync;
  }

  /** Whether the marks are known to be there. @param relayed - as for {@link settle} */
  hasMarks(config: Config, relayMarks: readonly FwmarkRule[]): boolean {
    return this.#appliedMarks === JSON.stringify([...listFwmarkRules(config), ...relayMarks]);
  }

  /**
   * @param relayed - rules of relays, which go after those of services
   * @returns what could not be done, one sentence each
   */
  async reconcile(config: Config, self: string, relayMarks: readonly FwmarkRule[] = []): Promise<readonly string[]> {
    const hasServices = config.services.length > 0;
    const results = await Promise.allSettled([
      this.#reconcileAllMarks(listFwmarkRules(config), relayMarks),
      hasServices ? this.#reconcileTimeouts(config) : undefined,
      hasServices || this.#started.size > 0 ? this.#reconcileDaemons(config, self) : undefined,
    ]);
    return results.flatMap((result) => (result.status === 'rejected' ? [(result.reason as Error).message] : []));
  }

  async #reconcileAllMarks(serviceMarks: readonly FwmarkRule[], relayMarks: readonly FwmarkRule[]): Promise<void> {
    try {
      await this.#reconcileMarks([...serviceMarks, ...relayMarks]);
      this.#relayMarkError = null;
    } catch (error) {
      if (serviceMarks.length > 0) throw error;
      this.#relayMarkError = (error as Error).message;
    }
  }

  async #reconcileMarks(wanted: readonly FwmarkRule[]): Promise<void> {
    // Where there is nothing to mark the firewall's program is asked once, not again and again: a host may well lack it.
    if (wanted.length === 0 && this.#hasNoMarks) return;
    const text = JSON.stringify(wanted);
    const isKnown = this.#appliedMarks === '' || this.#appliedMarks === text;
    const isInstalled = isKnown && (await this.#firewall.hasExactly(wanted).catch(() => wanted.length === 0));
    const error = isInstalled ? undefined : await this.#firewall.apply(wanted);
    if (error !== undefined) throw error;
    this.#appliedMarks = text;
    this.#hasNoMarks = wanted.length === 0;
  }

  /** What the topology no longer names goes back to the kernel's own; what it has never named is for others to say. */
  async #reconcileTimeouts({ ipvs: { timeoutsMs } }: Config): Promise<void> {
    const configured = { tcpMs: timeoutsMs.tcp, tcpFinMs: timeoutsMs.tcpFin, udpMs: timeoutsMs.udp };
    const getWanted = (key: keyof IpvsTimeouts): number | null =>
      configured[key] ?? (this.#timeouts[key] === null ? null : KERNEL_DEFAULT_TIMEOUTS[key]);
    const wanted = { tcpMs: getWanted('tcpMs'), tcpFinMs: getWanted('tcpFinMs'), udpMs: getWanted('udpMs') };
    const keys = ['tcpMs', 'tcpFinMs', 'udpMs'] as const;
    if (keys.some((key) => wanted[key] !== null)) {
      const present = await this.#ipvs.timeouts();
      const isUpToDate = keys.every((key) => wanted[key] === null || wanted[key] === present[key]);
      if (!isUpToDate) await this.#ipvs.setTimeouts(wanted);
    }
    this.#timeouts = configured;
  }

  async #reconcileDaemons(config: Config, self: string): Promise<void> {
    const wanted = buildSyncDaemons(config, self);
    const running = new Set<SyncDaemon['role']>();
    try {
      await this.#startDaemons(wanted, running);
    } finally {
      const [firstDaemon] = wanted;
      const runs = { sends: running.has('master'), hears: running.has('backup') };
      this.#sync = firstDaemon === undefined ? null : { interface: firstDaemon.interface, id: firstDaemon.id, ...runs };
    }
  }

  /** @param runs - filled with those that run, also when it throws */
  async #startDaemons(wanted: readonly SyncDaemon[], runningRoles: Set<SyncDaemon['role']>): Promise<void> {
    const present = await this.#ipvs.daemons();
    for (const { role } of present) runningRoles.add(role);
    for (const role of ['master', 'backup'] as const) {
      const daemon = wanted.find((syncDaemon) => syncDaemon.role === role);
      const running = present.find((syncDaemon) => syncDaemon.role === role);
      const text = JSON.stringify(daemon);
      if (daemon !== undefined && running !== undefined && this.#isUpToDate(daemon, running, text)) {
        this.#started.set(role, text);
        continue;
      }
      if (running !== undefined) await this.#ipvs.stopDaemon(role, running.id);
      this.#started.delete(role);
      runningRoles.delete(role);
      if (daemon === undefined) continue;
      await this.#ipvs.startDaemon(daemon);
      this.#started.set(role, text);
      runningRoles.add(role);
    }
  }

  #isUpToDate(wanted: SyncDaemon, running: SyncDaemon, text: string): boolean {
    const isSame = wanted.interface === running.interface && wanted.id === running.id;
    return isSame && (this.#started.get(wanted.role) ?? text) === text;
  }
}

/** Both, on every director, whatever its VRRP state: a director alone has nobody to tell. */
function buildSyncDaemons({ sync, directors, services }: Config, self: string): SyncDaemon[] {
  const device = getSyncInterface({ sync, directors }, self);
  if (!sync.enabled || directors.length < 2 || services.length === 0 || device === undefined) return [];
  const { id, maxlen, group, port, ttl } = sync;
  return (['master', 'backup'] as const).map((role) => ({ role, interface: device, id, maxlen, group, port, ttl }));
}

/** Where this director's daemons speak. */
export function getSyncInterface(
  { sync, directors }: Pick<Config, 'sync' | 'directors'>,
  self: string,
): string | undefined {
  return sync.interface ?? directors.find(({ name }) => name === self)?.dips.at(-1)?.interface;
}
