/**
 * Reconciles the IPVS settings outside the table: firewall marks for fwmark services, source NAT rules, kernel timeouts
 * and the two connection sync daemons. Each setting is changed only if it differs, because stopping a sync daemon loses
 * its unsent updates.
 */

import type { Config } from '../../model/config/config.ts';
import { findSyncLink, hasSyncTunnel, KERNEL_DEFAULT_TIMEOUTS } from '../../model/config/connection-sync.ts';
import { listUntrackedListeners } from '../../model/config/connection-tracking.ts';
import { LOCAL_DELIVERY_MARK } from '../../model/config/local-realservers.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import type { IpvsTimeouts, SyncDaemon } from '../../model/table/ipvs.ts';
import type { Firewall, InputRule, ListenerMatch, SyncChannel } from '../kernel/firewall.ts';
import type { HostAccess } from '../kernel/host-access.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import { ListedRules } from '../kernel/listed-rules.ts';
import { type FwmarkRule, listFwmarkRules } from '../table/fwmark-rules.ts';
import { listSourceNatRules } from '../table/source-nat-rules.ts';
import { buildSyncDaemons, canKeepDaemon, listPeerRules } from '../table/sync-daemons.ts';
import type { SourceNatRule } from '../wire/source-nat-rule.ts';
import { chooseMessageSize, isBusy, type SyncLoad } from './sync-message-size.ts';
import { SyncTunnel } from './sync-tunnel.ts';

type SyncState = NonNullable<AgentState['sync']>;
type Timeouts = { readonly [Key in keyof IpvsTimeouts]: number | null };

const NO_LOAD: SyncLoad = { table: [], peersAcceptLarge: undefined, isPeerBusy: false };

export class IpvsSettings {
  readonly #ipvs: Ipvs;
  readonly #firewall: Firewall;
  readonly #getSyncLoad: () => SyncLoad;
  readonly #sourceNat: ListedRules<SourceNatRule>;
  readonly #untracked: ListedRules<ListenerMatch>;
  #notrackError: string | null = null;
  readonly #syncEchoes: ListedRules<SyncChannel>;
  #echoError: string | null = null;
  readonly #peers: ListedRules<InputRule>;
  readonly #tunnel: SyncTunnel;
  /** The configured timeouts at the last reconciliation. */
  #timeouts: Timeouts = { tcpMs: null, tcpFinMs: null, udpMs: null };
  #kernelTimeouts: IpvsTimeouts | undefined;
  #sync: SyncState | null = null;
  #isSyncBusy = false;
  #hasNoMarks = false;
  /**
   * The firewall mark rules that were last applied, as JSON. If the desired rules have changed since then, the firewall
   * is known to be outdated and is rewritten without being read first.
   */
  #appliedMarks = '';
  #relayMarkError: string | null = null;
  #markRepairs = 0;

  constructor(ipvs: Ipvs, firewall: Firewall, host: HostAccess, getSyncLoad: () => SyncLoad = () => NO_LOAD) {
    this.#getSyncLoad = getSyncLoad;
    this.#ipvs = ipvs;
    this.#firewall = firewall;
    this.#sourceNat = new ListedRules(firewall.sourceNat);
    this.#untracked = new ListedRules(firewall.untracked);
    this.#syncEchoes = new ListedRules(firewall.syncEchoes);
    this.#peers = new ListedRules(firewall.peers);
    this.#tunnel = new SyncTunnel(host);
  }

  /**
   * Why the rule that drops this director's own sync messages could not be installed, or null. That is no
   * reconciliation error, because most networks never return these messages.
   */
  get echoError(): string | null {
    return this.#echoError;
  }

  /** The kernel's timeouts at the last reconciliation. Another program can set those that the topology leaves out. */
  get kernelTimeouts(): IpvsTimeouts | undefined {
    return this.#kernelTimeouts;
  }

  get isSyncBusy(): boolean {
    return this.#isSyncBusy;
  }

  /** Why DR and TUN services could not be exempted from connection tracking, or null. They still serve clients. */
  get notrackError(): string | null {
    return this.#notrackError;
  }

  /** How many reconciliations in a row have found the rules for connection sync or for connection tracking changed. */
  get otherRepairs(): number {
    return Math.max(this.#syncEchoes.repairs, this.#peers.repairs, this.#untracked.repairs);
  }

  /**
   * Why the firewall rules for forwarding existing connections to the old MASTER could not be installed, or null. It is
   * set only if no service uses firewall marks. Otherwise the failure also breaks services, and is returned as a
   * reconciliation error.
   */
  get relayMarkError(): string | null {
    return this.#relayMarkError;
  }

  /** How many reconciliations in a row have found the installed firewall marks changed, and have rewritten them. */
  get markRepairs(): number {
    return this.#markRepairs;
  }

  /** The same count for the source NAT rules. */
  get natRepairs(): number {
    return this.#sourceNat.repairs;
  }

  /** State of the sync daemons at the last reconciliation, or null if none are needed. */
  get sync(): SyncState | null {
    return this.#sync;
  }

  /**
   * True if the firewall mark rules for the configured services, and the rules in `relayMarks`, are known to be
   * installed.
   */
  hasMarks(config: Config, relayMarks: readonly FwmarkRule[]): boolean {
    return this.#appliedMarks === JSON.stringify([...listFwmarkRules(config), ...relayMarks]);
  }

  /**
   * Updates the firewall rules, kernel timeouts and sync daemons to match the configuration.
   * @param relayMarks - the rules that mark packets to be forwarded to the old MASTER during a hand-over, and
   * those for local delivery. They are installed after the rules for services.
   * @returns the errors, one message each
   */
  async reconcile(config: Config, self: string, relayMarks: readonly FwmarkRule[] = []): Promise<readonly string[]> {
    const hasServices = config.services.length > 0;
    const results = await Promise.allSettled([
      this.#reconcileAllMarks(listFwmarkRules(config), relayMarks),
      this.#sourceNat.reconcile(listSourceNatRules(config, self)),
      this.#peers.reconcile(listPeerRules(config, self)),
      this.#reconcileOptionalRules(config, self),
      hasServices ? this.#reconcileTimeouts(config) : undefined,
      hasServices || this.#sync !== null ? this.#reconcileDaemons(config, self) : undefined,
    ]);
    return results.flatMap((result) => (result.status === 'rejected' ? [(result.reason as Error).message] : []));
  }

  async #reconcileOptionalRules(config: Config, self: string): Promise<void> {
    // The tunnel returns no message, and its peers have the same address as this director.
    const receivers = buildSyncDaemons(config, self).filter(({ role }) => role === 'backup' && !hasSyncTunnel(config));
    const channels = receivers.map(({ interface: device, group, port }) => ({ device, group, port }));
    const findError = (work: Promise<unknown>): Promise<string | null> =>
      work.then(
        () => null,
        (error: Error) => error.message,
      );
    [this.#echoError, this.#notrackError] = await Promise.all([
      findError(this.#syncEchoes.reconcile(channels)),
      findError(this.#untracked.reconcile(listUntrackedListeners(config))),
    ]);
  }

  async #reconcileAllMarks(serviceMarks: readonly FwmarkRule[], relayMarks: readonly FwmarkRule[]): Promise<void> {
    try {
      await this.#reconcileMarks([...serviceMarks, ...relayMarks]);
      this.#relayMarkError = null;
    } catch (error) {
      if (serviceMarks.length > 0 || relayMarks.some(({ mark }) => mark === LOCAL_DELIVERY_MARK)) throw error;
      this.#relayMarkError = (error as Error).message;
    }
  }

  async #reconcileMarks(desired: readonly FwmarkRule[]): Promise<void> {
    // If no marks are needed, query the firewall only once, because the firewall tools may not even be installed.
    if (desired.length === 0 && this.#hasNoMarks) return;
    const text = JSON.stringify(desired);
    const isKnown = this.#appliedMarks === '' || this.#appliedMarks === text;
    const isInstalled = isKnown && (await this.#firewall.hasExactly(desired).catch(() => desired.length === 0));
    const error = isInstalled ? undefined : await this.#firewall.apply(desired);
    if (error !== undefined) throw error;
    this.#markRepairs = !isInstalled && this.#appliedMarks === text ? this.#markRepairs + 1 : 0;
    this.#appliedMarks = text;
    this.#hasNoMarks = desired.length === 0;
  }

  /**
   * Sets the kernel's IPVS timeouts to the configured values. A timeout that was removed from the topology is reset to
   * the kernel's default. A timeout that the topology never set is not changed.
   */
  async #reconcileTimeouts({ ipvs: { timeoutsMs } }: Config): Promise<void> {
    const configured = { tcpMs: timeoutsMs.tcp, tcpFinMs: timeoutsMs.tcpFin, udpMs: timeoutsMs.udp };
    const getDesired = (key: keyof IpvsTimeouts): number | null =>
      configured[key] ?? (this.#timeouts[key] === null ? null : KERNEL_DEFAULT_TIMEOUTS[key]);
    const desired = { tcpMs: getDesired('tcpMs'), tcpFinMs: getDesired('tcpFinMs'), udpMs: getDesired('udpMs') };
    const keys = ['tcpMs', 'tcpFinMs', 'udpMs'] as const;
    const present = await this.#ipvs.timeouts();
    const isUpToDate = keys.every((key) => desired[key] === null || desired[key] === present[key]);
    if (!isUpToDate) await this.#ipvs.setTimeouts(desired);
    this.#kernelTimeouts = isUpToDate ? present : await this.#ipvs.timeouts();
    this.#timeouts = configured;
  }

  async #reconcileDaemons(config: Config, self: string): Promise<void> {
    const desired = buildSyncDaemons(config, self);
    const running = new Set<SyncDaemon['role']>();
    try {
      const link = hasSyncTunnel(config) ? findSyncLink(config, self) : undefined;
      if (!(await this.#tunnel.isCurrent(link))) {
        await this.#startDaemons(config, [], running);
        await this.#tunnel.replace(link);
      }
      await this.#startDaemons(config, desired, running);
    } finally {
      const [firstDaemon] = desired;
      const runs = { sends: running.has('master'), hears: running.has('backup') };
      this.#sync = firstDaemon === undefined ? null : { interface: firstDaemon.interface, id: firstDaemon.id, ...runs };
    }
  }

  /**
   * Starts the wanted connection sync daemons.
   * @param runningRoles - this method adds the role of each running daemon to the set, even if the method then throws
   */
  async #startDaemons(
    config: Config,
    wanted: readonly SyncDaemon[],
    runningRoles: Set<SyncDaemon['role']>,
  ): Promise<void> {
    const present = await this.#ipvs.daemons();
    const load = this.#getSyncLoad();
    const maxlen = chooseMessageSize(config, load, present.find(({ role }) => role === 'master')?.maxlen);
    this.#isSyncBusy = wanted.length > 0 && isBusy(load, maxlen);
    const desired = wanted.map((daemon) => (daemon.role === 'master' ? { ...daemon, maxlen } : daemon));
    for (const { role } of present) runningRoles.add(role);
    for (const role of ['master', 'backup'] as const) {
      const daemon = desired.find((syncDaemon) => syncDaemon.role === role);
      const running = present.find((syncDaemon) => syncDaemon.role === role);
      if (daemon !== undefined && running !== undefined && canKeepDaemon(daemon, running)) continue;
      // Stopping a daemon does not touch the connection table. An update that is missed before the new daemon runs is
      // repeated at the next refresh of its connection.
      if (running !== undefined) await this.#ipvs.stopDaemon(role, running.id);
      runningRoles.delete(role);
      if (daemon === undefined) continue;
      await this.#ipvs.startDaemon(daemon);
      runningRoles.add(role);
    }
  }
}
