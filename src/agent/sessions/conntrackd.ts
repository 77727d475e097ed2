/**
 * Runs conntrackd, and tells it the role of this director. conntrackd sends only the entries in its internal cache, and
 * reports the end of each. A MASTER must therefore adopt the entries that it has inherited. A BACKUP must forget its own,
 * or their timeouts would delete live entries on the MASTER.
 */
import type { Address } from '../../model/address.ts';
import { findSyncLink, runsConntrackd } from '../../model/config/connection-sync.ts';
import { getConnectionKey, toKernelAddress } from '../../model/ipvs-connection.ts';
import { createSemaphore } from '../../model/semaphore.ts';
import { MAX_TRACKED_SAMPLE, type TrackedSample } from '../../model/status/tracked-sample.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Conntrack } from '../kernel/conntrack.ts';
import type { HostAccess } from '../kernel/host-access.ts';
import type { Daemon } from '../kernel/run-program.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { renderConntrackdConfig } from './conntrackd-config.ts';
import { Risk } from './risk.ts';
import type { VipRoles } from './vip-roles.ts';

/** A copy keeps the timeout that it arrived with, so the MASTER sends all entries again well within that of UDP. */
const REFRESH_MS = 30_000;
/** The time that conntrackd gets to open its socket, and the pause after a failure. */
const START_MS = 1_000;

export interface ConntrackdOptions extends Pick<Runtime, 'clock' | 'journal' | 'fs'> {
  readonly host: HostAccess;
  readonly conntrack: Conntrack;
  readonly runtimeFolder: string;
}

export class Conntrackd {
  readonly risk: Risk;
  readonly #options: ConntrackdOptions;
  readonly #stem: string;
  readonly #mutex = createSemaphore(1);
  #stored: StoredConfig | null = null;
  #ignored: readonly Address[] = [];
  /** The wanted configuration, or undefined if conntrackd is not needed. */
  #text: string | undefined;
  #running: { readonly daemon: Daemon; readonly text: string } | undefined;
  /** Nothing is started or told before this time. */
  #readyMs = 0;
  #told: { readonly isMaster: boolean; readonly dueMs: number } | undefined;
  #isBusy = false;

  constructor(options: ConntrackdOptions) {
    this.#options = options;
    this.#stem = `${options.runtimeFolder}/conntrackd`;
    this.risk = new Risk(
      options.journal,
      (cause) => `conntrackd does not work, so a failover would lose the routed connections: ${cause}`,
    );
  }

  /** Call this about once a second, and at each VRRP transition. */
  update(stored: StoredConfig | null, roles: VipRoles | undefined): void {
    if (stored !== this.#stored) this.#configure(stored);
    if (this.#text === undefined) this.risk.clear();
    if (this.#isBusy || (this.#text === undefined && this.#running === undefined)) return;
    this.#isBusy = true;
    void this.#mutex
      .run(() => this.#advance(roles?.values().some((role) => role === 'own')))
      .catch(({ message }: Error) => {
        this.#readyMs = this.#options.clock.now() + START_MS;
        this.risk.raise(message);
      })
      .finally(() => {
        this.#isBusy = false;
      });
  }

  /** Makes a MASTER send all its entries again. */
  refresh(): void {
    this.#told = undefined;
  }

  async stop(): Promise<void> {
    this.#text = undefined;
    await this.#mutex.run(() => this.#advance(undefined));
  }

  /**
   * Counts the established TCP connections that pass through this director, and names some.
   * @param keys - the connections to look for
   * @throws Error
   */
  async sample(keys?: readonly string[]): Promise<TrackedSample> {
    const [ignored, wanted] = [new Set(this.#ignored.map(toKernelAddress)), keys && new Set(keys)];
    let [total, taken] = [0, 0];
    const found = await this.#options.conntrack.list((entry) => {
      if (entry.protocol !== 'tcp' || !entry.isOpen || ignored.has(entry.client) || ignored.has(entry.destination))
        return false;
      total++;
      return wanted?.has(getConnectionKey(entry)) ?? taken++ < MAX_TRACKED_SAMPLE;
    });
    return { total, keys: found.map(getConnectionKey) };
  }

  #configure(stored: StoredConfig | null): void {
    this.#stored = stored;
    const link = stored && runsConntrackd(stored.config) ? findSyncLink(stored.config, stored.self) : undefined;
    this.#text = undefined;
    if (stored === null || link === undefined) return;
    const { directors, instances } = stored.config;
    const own = [
      ...this.#options.host.listAddresses(),
      ...directors.flatMap(({ dips, vips }) => [...dips, ...vips]),
      ...instances.flatMap(({ vips, extraVips }) => [...vips, ...extraVips]),
    ];
    this.#ignored = [...new Set([...LOOPBACK, ...own.map(({ address }) => address)])].sort();
    this.#text = renderConntrackdConfig(link, this.#ignored, this.#stem);
  }

  /** @param isMaster - undefined if the role is not known */
  async #advance(isMaster: boolean | undefined): Promise<void> {
    const { clock, host } = this.#options;
    if (this.#running !== undefined && this.#running.text !== this.#text) {
      await this.#running.daemon.stop();
      this.#running = undefined;
    }
    if (this.#text === undefined || clock.now() < this.#readyMs) return;
    if (this.#running === undefined) return this.#start(this.#text);
    if (isMaster === undefined || (this.#told?.isMaster === isMaster && clock.now() < this.#told.dueMs)) return;
    const { status, stderr } = await host.runShell(
      `conntrackd -C '${this.#stem}.conf' ${isMaster ? '-R' : '-f internal'}`,
    );
    if (status !== 0) throw new Error(stderr.trim().split('\n')[0] || 'it does not answer');
    this.#told = { isMaster, dueMs: clock.now() + REFRESH_MS };
    this.risk.clear();
  }

  #start(text: string): void {
    const { clock, fs, host } = this.#options;
    fs.rmSync(`${this.#stem}.lock`, { force: true });
    fs.writeFileSync(`${this.#stem}.conf`, text);
    const daemon = host.startDaemon('conntrackd', ['-C', `${this.#stem}.conf`], (cause) => {
      [this.#running, this.#readyMs] = [undefined, clock.now() + START_MS];
      // The output starts with the time and the process ID, which would make each failure a new one.
      this.risk.raise(
        cause.endsWith('ENOENT') ? 'install the package conntrackd' : cause.replace(/^\[.*?\] \(pid=\d+\) /, ''),
      );
    });
    [this.#running, this.#told, this.#readyMs] = [{ daemon, text }, undefined, clock.now() + START_MS];
  }
}

const LOOPBACK = ['127.0.0.1', '::1'] as Address[];
