/**
 * Reconciles the IPVS settings outside the table: firewall marks for fwmark services, kernel timeouts and the two
 * connection sync daemons. Each setting is changed only if it differs, because stopping a sync daemon loses its unsent
 * updates.
 */

import type { Config } from '../../model/config/config.ts';
import { LOCAL_DELIVERY_MARK } from '../../model/config/local-realservers.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import type { Firewall } from '../kernel/firewall.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { IpvsTimeouts, SyncDaemon } from '../wire/ipvs.ts';
import { type FwmarkRule, listFwmarkRules } from './table/fwmark-rules.ts';

type SyncState = NonNullable<AgentState['sync']>;
type Timeouts = { readonly [Key in keyof IpvsTimeouts]: number | null };

/** The kernel's default IPVS timeouts, from net/netfilter/ipvs/ip_vs_proto_tcp.c and ip_vs_proto_udp.c. */
const KERNEL_DEFAULT_TIMEOUTS: IpvsTimeouts = { tcpMs: 900_000, tcpFinMs: 120_000, udpMs: 300_000 };

export class IpvsSettings {
  readonly #ipvs: Ipvs;
  readonly #firewall: Firewall;
  /**
   * The parameters that each sync daemon was last started with. They are kept here because the kernel reports rounded
   * values, which cannot be compared with the configuration.
   */
  readonly #started = new Map<SyncDaemon['role'], string>();
  /** The configured timeouts at the last reconciliation. */
  #timeouts: Timeouts = { tcpMs: null, tcpFinMs: null, udpMs: null };
  #sync: SyncState | null = null;
  #hasNoMarks = false;
  /**
   * The firewall mark rules that were last applied, as JSON. If the desired rules have changed since then, the firewall
   * is known to be outdated and is rewritten without being read first.
   */
  #appliedMarks = '';
  #relayMarkError: string | null = null;

  constructor(ipvs: Ipvs, firewall: Firewall) {
    this.#ipvs = ipvs;
    this.#firewall = firewall;
  }

  /**
   * Why the firewall rules for forwarding existing connections to the old MASTER could not be installed, or null. It is
   * set only if no service uses firewall marks. Otherwise the failure also breaks services, and is returned as a
   * reconciliation error.
   */
  get relayMarkError(): string | null {
    return this.#relayMarkError;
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
   * Updates the firewall marks, kernel timeouts and sync daemons to match the configuration.
   * @param relayMarks - the rules that mark packets to be forwarded to the old MASTER during a hand-over, and
   * those for local delivery. They are installed after the rules for services.
   * @returns the errors, one message each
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
    if (keys.some((key) => desired[key] !== null)) {
      const present = await this.#ipvs.timeouts();
      const isUpToDate = keys.every((key) => desired[key] === null || desired[key] === present[key]);
      if (!isUpToDate) await this.#ipvs.setTimeouts(desired);
    }
    this.#timeouts = configured;
  }

  async #reconcileDaemons(config: Config, self: string): Promise<void> {
    const desired = buildSyncDaemons(config, self);
    const running = new Set<SyncDaemon['role']>();
    try {
      await this.#startDaemons(desired, running);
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
  async #startDaemons(desired: readonly SyncDaemon[], runningRoles: Set<SyncDaemon['role']>): Promise<void> {
    const present = await this.#ipvs.daemons();
    for (const { role } of present) runningRoles.add(role);
    for (const role of ['master', 'backup'] as const) {
      const daemon = desired.find((syncDaemon) => syncDaemon.role === role);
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

  #isUpToDate(desired: SyncDaemon, running: SyncDaemon, text: string): boolean {
    const isSame = desired.interface === running.interface && desired.id === running.id;
    return isSame && (this.#started.get(desired.role) ?? text) === text;
  }
}

/**
 * Returns the connection sync daemons that this director needs. Every director runs both the master and the backup
 * daemon, whatever its VRRP state. A cluster with one director needs no daemons.
 */
function buildSyncDaemons({ sync, directors, services }: Config, self: string): SyncDaemon[] {
  const device = getSyncInterface({ sync, directors }, self);
  if (!sync.enabled || directors.length < 2 || services.length === 0 || device === undefined) return [];
  const { id, maxlen, group, port, ttl } = sync;
  return (['master', 'backup'] as const).map((role) => ({ role, interface: device, id, maxlen, group, port, ttl }));
}

/** Returns the interface that this director's sync daemons use. */
export function getSyncInterface(
  { sync, directors }: Pick<Config, 'sync' | 'directors'>,
  self: string,
): string | undefined {
  return sync.interface ?? directors.find(({ name }) => name === self)?.dips.at(-1)?.interface;
}
