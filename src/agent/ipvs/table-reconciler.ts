/** Reconciles the kernel's IPVS table: reads it, compares it with the desired table and applies only the difference. */

import type { DesiredService } from '../../model/table/desired-table.ts';
import { type IpvsChange, type ServiceEntry, type ServiceId, serviceKey } from '../../model/table/ipvs.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import { IpvsNotLoadedError } from '../kernel/kernel-error.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { findRepairs } from '../table/external-changes.ts';
import { removeWeightScales, type TableOwnership } from '../table/managed-services.ts';
import { hasEntriesAtZeroWeight } from '../table/reused-source-ports.ts';
import { leavesStaleUdpFlows } from '../table/stale-udp-flows.ts';
import { planTableChanges } from '../table/table-diff.ts';
import { getServiceId, TableLookup } from '../table/table-lookup.ts';
import type { ConnectionResetter } from './connection-resetter.ts';
import type { HashTableKeeper } from './hash-table-keeper.ts';
import { OWNERSHIP_FORMAT } from './managed-services-schema.ts';
import { applyModeChanges, findModeChanges, findOnePacketChanges, type ModeChange } from './mode-change.ts';
import { MAX_LOGGED_CHANGES, TableChangeLog } from './table-change-log.ts';

export interface TableView {
  /** The table as last read. */
  readonly entries: readonly ServiceEntry[];
  readonly leaving: readonly string[];
  /** Changes that the kernel rejected, one message each. Empty if the table is in the desired state. */
  readonly errors: readonly string[];
}

export interface TableReconcilerOptions extends Runtime {
  readonly ipvs: Ipvs;
  /** File that lists the IPVS services that the agent manages. */
  readonly ownershipPath: string;
  /**
   * Returns the keys of the `only_when_master` services that are inactive because this director is not their MASTER.
   */
  readonly withdrawn: () => ReadonlySet<string>;
  /**
   * True for the agent's helper IPVS services, which carry health probes or forward connections to the old MASTER.
   * Unlike other managed services, they are recognised by their reserved firewall marks and are not recorded in a file.
   * Creating or deleting one therefore needs no slow disk write.
   */
  readonly isInternal: (id: ServiceId) => boolean;
  /** Runs `work` so that the kernel expires the connections of deleted destinations. */
  readonly withConnectionExpiry: <T>(work: () => Promise<T>) => Promise<T>;
  /**
   * Sets whether the kernel chooses a new realserver when a client reuses the source port of an old connection. This is
   * turned on while a realserver with weight 0 still has connection entries, because such clients would otherwise stay
   * on it.
   */
  readonly setRescheduling: (isOn: boolean) => void;
  /** Whether sessions/one-packet-flows.ts ends running flows. It needs the sync daemon, but disturbs no other service. */
  readonly canEndFlows?: () => boolean;
  readonly hashTables?: Pick<HashTableKeeper, 'recordChanges' | 'repair'> | undefined;
  readonly resetter?: ConnectionResetter | undefined;
}

/**
 * The drain settings for IPVS services that the agent created for its own use. Such a service is deleted as soon as it
 * is not needed, even if it still has connections.
 */
const REMOVE_IMMEDIATELY = { timeoutMs: 0, waitForPersistent: false } as const;

/** The cause of adding or deleting the services of a path verification. Such routine changes are not logged. */
export const PATH_VERIFICATION_CAUSE = 'path verification';

/** The cause of changing the weights of suspects, which have their own event. */
export const SUSPECT_CAUSE = 'the suspects have changed';

export class TableReconciler {
  readonly #options: TableReconcilerOptions;
  /**
   * Keys of the IPVS services that the agent creates for its own use. They are left out of the saved list of services
   * that it manages.
   */
  readonly #internalKeys = new Set<string>();
  readonly #log: TableChangeLog;
  readonly #ownershipFile: StateFile<TableOwnership>;
  #owned: TableOwnership;
  /** The list of managed services that was last written to disk, as JSON. */
  #savedOwnership: string;
  #view: TableView = { entries: [], leaving: [], errors: [] };
  /**
   * The desired table and the kernel's table from the last reconciliation that had nothing to change or drain. Each
   * table stays the same object until its content changes. If both objects are still current, the full comparison can
   * be skipped.
   */
  #converged: { readonly desired: readonly DesiredService[]; readonly entries: readonly ServiceEntry[] } | null = null;
  /** The kernel's table as the last reconciliation left it, or null if that is not known. */
  #programmed: readonly ServiceEntry[] | null = null;
  #internalChangeCount = 0;

  constructor(options: TableReconcilerOptions) {
    this.#options = options;
    this.#log = new TableChangeLog(options.journal, () => options.clock.wall());
    this.#ownershipFile = new StateFile(options, {
      ...OWNERSHIP_FORMAT,
      path: options.ownershipPath,
      consequence: 'services that are no longer configured may stay in the IPVS table',
    });
    this.#owned = this.#ownershipFile.read() ?? {};
    this.#savedOwnership = JSON.stringify(this.#owned);
  }

  get view(): TableView {
    return this.#view;
  }

  /** The table as last read, with the operator's weights. */
  get unscaledEntries(): readonly ServiceEntry[] {
    return removeWeightScales(this.#view.entries, this.#owned);
  }

  /** A counter that increases whenever the agent changes an IPVS service that it created for its own use. */
  get internalChangeCount(): number {
    return this.#internalChangeCount;
  }

  /**
   * Reads the existing IPVS table before any change is made. The table counts as empty if IPVS is not loaded yet.
   * @param isNeeded - whether the configuration has services
   * @returns false if the table cannot be read. The caller must then not assume that the table is empty.
   */
  async adopt(isNeeded: boolean): Promise<boolean> {
    try {
      this.#view = { ...this.#view, entries: await this.#options.ipvs.read(), errors: [] };
      return true;
    } catch (error) {
      if (!isNeeded || error instanceof IpvsNotLoadedError) return true;
      const errors = [(error as Error).message];
      this.#logErrors(errors);
      this.#view = { ...this.#view, errors };
      return false;
    }
  }

  /** Clears the whole table, for `on_start: flush`. A failure is only logged. */
  async flush(): Promise<void> {
    try {
      await this.#options.ipvs.flush();
      this.#options.journal.log('notice', 'ipvs.flushed', 'cleared the IPVS table because on_start: flush is set');
    } catch (error) {
      this.#options.journal.log('error', 'ipvs.flush_failed', (error as Error).message);
    }
  }

  /**
   * Changes the kernel's IPVS table to match `desired`, and returns the resulting state of the table.
   * @param reason - what triggered the reconciliation, for the journal; null for a periodic run
   */
  async reconcile(desired: readonly DesiredService[], reason: string | null): Promise<TableView> {
    this.#log.expireAlarm();
    // Skip the kernel if there is nothing to manage, because a director without services may not have the ip_vs module
    // loaded.
    const { isInternal } = this.#options;
    const hasInternalEntries = this.#view.entries.some(({ service }) => isInternal(service.id));
    if (desired.length === 0 && Object.keys(this.#owned).length === 0 && !hasInternalEntries) {
      this.#view = { entries: [], leaving: [], errors: [] };
      return this.#view;
    }
    let errors: readonly string[];
    try {
      errors = await this.#applyDifference(this.#options.resetter?.prepare(desired) ?? desired, reason);
    } catch (error) {
      errors = [(error as Error).message];
    }
    this.#logErrors(errors);
    this.#view = { ...this.#view, errors };
    return this.#view;
  }

  /** Deletes all services that the agent manages, even if they have connections (`on_stop: flush`). */
  async clear(): Promise<void> {
    const entries = await this.#options.ipvs.read();
    const owned = entries.filter(
      ({ service: { id } }) => serviceKey(id) in this.#owned || this.#options.isInternal(id),
    );
    await this.#options.ipvs.apply(owned.map(({ service }) => ({ op: 'delete-service', id: service.id })));
  }

  async #applyDifference(desired: readonly DesiredService[], reason: string | null): Promise<readonly string[]> {
    const { ipvs, clock, isInternal, withdrawn } = this.#options;
    const entries = await ipvs.read();
    if (desired === this.#converged?.desired && entries === this.#converged.entries) return [];
    this.#converged = null;
    const ids = entries.map(({ service }) => service.id).filter(isInternal);
    const internalOwnership = Object.fromEntries(
      ids.map((id) => [serviceKey(id), { drain: REMOVE_IMMEDIATELY, leaving: {} }]),
    );
    const { changes, owned, leaving } = planTableChanges(
      desired,
      entries,
      { ...internalOwnership, ...this.#owned },
      clock.wall(),
      withdrawn(),
    );
    for (const id of [...ids, ...desired.map(({ service }) => service.id).filter(isInternal)])
      this.#internalKeys.add(serviceKey(id));
    if (changes.length === 0) {
      this.#setOwnership(owned);
      const errors = await this.#finish(entries, desired, leaving);
      if (leaving.length === 0 && errors.length === 0 && this.#view.entries === entries)
        this.#converged = { desired, entries };
      return errors;
    }
    const repairs = this.#findRepairs(changes, entries);
    const own = changes.filter((change) => !repairs.has(change));
    this.#programmed = null;
    // Save the list of managed services before creating them, so that a crash cannot leave a service that the agent
    // does not recognise as its own.
    this.#setOwnership({ ...this.#owned, ...owned });
    if (changes.map(getServiceId).some(isInternal)) this.#internalChangeCount += 1;
    // Update the sysctl expire_nodest_conn before changing the table, and not only afterwards. If the sysctl were left
    // on needlessly, deleting a realserver would drop its connections.
    this.#updateRescheduling(entries, desired);
    // If another program has changed a forwarding method, restoring it does not expire the connections, because nearly
    // all of them started with the right method.
    const flowChanges = this.#options.canEndFlows?.() ? [] : findOnePacketChanges(own, entries);
    const modeChanges = [...new Set([...findModeChanges(own, entries), ...flowChanges])];
    this.#options.hashTables?.recordChanges(desired, entries, changes);
    const errors = await this.#apply(changes, modeChanges, leavesStaleUdpFlows(changes, desired, entries));
    if (errors.length === 0) this.#setOwnership(owned);
    this.#log.logRepairs([...repairs]);
    if (reason === SUSPECT_CAUSE)
      this.#log.logOwnChanges(
        own.filter(({ op }) => op !== 'set-destination'),
        null,
      );
    else if (reason !== PATH_VERIFICATION_CAUSE || !own.map(getServiceId).every(isInternal))
      this.#log.logOwnChanges(reason === null ? omitRampSteps(own, entries) : own, reason);
    return [...errors, ...(await this.#finish(await ipvs.read(), desired, leaving))];
  }

  /** Resets connections, repairs the mh tables and updates the view. Returns the kernel's errors. */
  async #finish(
    before: TableView['entries'],
    desired: readonly DesiredService[],
    leaving: TableView['leaving'],
  ): Promise<readonly string[]> {
    const { ipvs, hashTables, resetter } = this.#options;
    const reset = resetter?.hasWork(before) ? await resetter.reset(desired, before) : undefined;
    if (reset) hashTables?.recordChanges(desired, [], reset.additions);
    const entries = reset ? await ipvs.read() : before;
    const errors = await hashTables?.repair(desired, entries);
    this.#updateView(errors ? await ipvs.read() : entries, desired, leaving);
    return [...(reset?.errors ?? []), ...(errors ?? [])];
  }

  /** Returns the changes that undo the work of another program in a service that the agent already managed. */
  #findRepairs(changes: readonly IpvsChange[], entries: readonly ServiceEntry[]): ReadonlySet<IpvsChange> {
    if (this.#programmed === null) return new Set();
    const managed = changes.filter((change) => serviceKey(getServiceId(change)) in this.#owned);
    return new Set(findRepairs(managed, this.#programmed, entries));
  }

  /**
   * Sends the changes to the kernel, and returns its errors.
   * @param modeChanges - those of `changes` that must also expire the connections of their destination
   * @param expiresDeleted - whether to expire the connections of deleted destinations
   */
  async #apply(
    changes: readonly IpvsChange[],
    modeChanges: readonly ModeChange[],
    expiresDeleted: boolean,
  ): Promise<string[]> {
    const { clock, ipvs, withConnectionExpiry } = this.#options;
    const postponed = new Set<IpvsChange>(modeChanges);
    const apply = () => ipvs.apply(changes.filter((change) => !postponed.has(change)));
    const results = await (expiresDeleted ? withConnectionExpiry(apply) : apply());
    const errors = results.flatMap((error) => error?.message ?? []);
    if (modeChanges.length === 0) return errors;
    const result = await withConnectionExpiry(() => applyModeChanges(clock, ipvs, modeChanges));
    this.#log.logUnexpired(result.unexpired);
    return [...errors, ...result.errors];
  }

  #updateView(entries: TableView['entries'], desired: readonly DesiredService[], leaving: TableView['leaving']): void {
    this.#view = { ...this.#view, entries, leaving };
    this.#programmed = entries;
    this.#updateRescheduling(entries, desired);
  }

  #updateRescheduling(entries: TableView['entries'], desired: readonly DesiredService[]): void {
    const { resetter, setRescheduling } = this.#options;
    setRescheduling(resetter?.needsExpiry || hasEntriesAtZeroWeight(entries, desired, (key) => key in this.#owned));
  }

  #setOwnership(owned: TableOwnership): void {
    this.#owned = owned;
    // A service with a generated mark serves clients, so its drain settings must survive a restart.
    const persistent = Object.fromEntries(
      Object.entries(owned).filter(([key, { drain }]) => !this.#internalKeys.has(key) || drain.timeoutMs > 0),
    );
    const text = JSON.stringify(persistent);
    if (text === this.#savedOwnership) return;
    this.#savedOwnership = text;
    this.#ownershipFile.write(persistent);
  }

  #logErrors(errors: readonly string[]): void {
    const { journal } = this.#options;
    const known = new Set(this.#view.errors);
    for (const error of errors.slice(0, MAX_LOGGED_CHANGES))
      if (!known.has(error)) journal.log('error', 'ipvs.table_failed', error);
    if (errors.length === 0 && known.size > 0)
      journal.log('notice', 'ipvs.table_recovered', 'the IPVS table matches the configuration again');
  }
}

/** A slow start changes a weight twice a second, for minutes, which would push the other events out of the log. */
function omitRampSteps(changes: readonly IpvsChange[], before: readonly ServiceEntry[]): IpvsChange[] {
  const table = new TableLookup(before);
  return changes.filter(
    (change) =>
      change.op !== 'set-destination' ||
      change.destination.weight === 0 ||
      !table.findDestination(change.id, change.destination)?.weight,
  );
}
