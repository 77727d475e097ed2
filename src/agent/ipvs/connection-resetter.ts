/**
 * Ends the connections of single destinations (`on_fail` and `fail_back` with `reset`).
 *
 * The kernel has no command for that. Since Linux 5.9, deleting a destination while expire_nodest_conn is on flushes
 * the entries of all deleted destinations, in every service (ip_vs_expire_nodest_conn_flush). The targets are therefore
 * deleted for a moment, and what other services have removed is put back for that moment.
 *
 * A target otherwise stays in the table with weight 0. Its counters then show the entries that connection sync brings
 * later, so the reset repeats whenever it has any.
 */
import { toKernelAddress } from '../../model/ipvs-connection.ts';
import { memoize } from '../../model/memoize.ts';
import type { DesiredService } from '../../model/table/desired-table.ts';
import type { IpvsChange, ServiceEntry } from '../../model/table/ipvs.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { TemporarySysctls } from '../host/temporary-sysctls.ts';
import type { ClosedConnections, EntryFilter } from '../kernel/expire-closed-connections.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import { getOwners } from '../resync/entry-owners.ts';
import { pause } from '../runtime/pause.ts';
import type { Runtime } from '../runtime/runtime.ts';
import {
  countEntries,
  findTargets,
  inventTrigger,
  listPlaced,
  type PlacedDestination,
  type ResetTarget,
  toPlaceKey,
  withRemoved,
} from '../table/reset-plan.ts';
import { findSyncEndpoint } from '../table/sync-daemons.ts';
import { withConnectionExpiry, withoutConnectionExpiry } from './expire-connections.ts';
import { EXPIRY_WAITS_MS } from './mode-change.ts';

export interface ConnectionResetterOptions extends Pick<Runtime, 'clock' | 'journal'> {
  readonly ipvs: Ipvs;
  readonly closed: ClosedConnections;
  readonly temporarySysctls: TemporarySysctls;
  readonly view: { readonly stored: StoredConfig | null };
  /** Called when a destination may have connections again. Another director may have kept those that were reset here. */
  readonly onReturn: () => void;
}

export interface ResetResult {
  /** The destinations that were deleted and added again. */
  readonly additions: readonly IpvsChange[];
  readonly errors: readonly string[];
}

const listResets = memoize((desired: readonly DesiredService[]) => listPlaced(desired, 'resets'));

export class ConnectionResetter {
  readonly #options: ConnectionResetterOptions;
  #resets: readonly PlacedDestination[] = [];
  #keys: ReadonlySet<string> = new Set();
  /** The destinations that have been reset since they last could have connections. */
  readonly #done = new Set<string>();
  /** Those that the kernel did not flush. They stay deleted, so that no packet reaches them. */
  readonly #unflushed = new Set<string>();
  #errors: string[] = [];
  #isSweeping = false;
  #isSweepDue = false;

  constructor(options: ConnectionResetterOptions) {
    this.#options = options;
  }

  /** Whether expire_nodest_conn must be on, so that each remaining entry expires at its next packet. */
  get needsExpiry(): boolean {
    return this.#unflushed.size > 0;
  }

  /** Follows the desired table, and returns the table to install. */
  prepare(desired: readonly DesiredService[]): readonly DesiredService[] {
    const resets = listResets(desired);
    if (resets !== this.#resets) {
      this.#resets = resets;
      this.#keys = new Set(resets.map(toPlaceKey));
      const returned = [...this.#done].filter((key) => !this.#keys.has(key));
      for (const key of returned) for (const set of [this.#done, this.#unflushed]) set.delete(key);
      if (returned.length > 0) this.#options.onReturn();
    }
    return this.#unflushed.size === 0 ? desired : withRemoved(desired, this.#unflushed);
  }

  hasWork(kernel: readonly ServiceEntry[]): boolean {
    return this.#resets.length > 0 && findTargets(this.#resets, kernel).length > 0;
  }

  async reset(desired: readonly DesiredService[], kernel: readonly ServiceEntry[]): Promise<ResetResult> {
    const { closed, temporarySysctls } = this.#options;
    const targets = findTargets(this.#resets, kernel);
    const [first] = targets;
    this.#errors = [];
    if (first === undefined) return { additions: [], errors: [] };
    const removed = listPlaced(desired, 'removed').filter((own) => !this.#unflushed.has(toPlaceKey(own)));
    await withoutConnectionExpiry(temporarySysctls, async () => {
      await this.#apply('delete-destination', targets);
      const resetClients = await closed.prepareReset(this.#select(targets)).catch((error: Error) => this.#warn(error));
      await this.#apply('new-destination', removed);
      // With weight 0, a destination can make a hash scheduler refuse clients, so only those that need it stay.
      const used = await this.#countUsed(removed);
      const { kept = [], idle = [] } = Object.groupBy(removed, (own) => (used.has(toPlaceKey(own)) ? 'kept' : 'idle'));
      await this.#apply('delete-destination', idle);
      const left = await this.#flush(targets, inventTrigger(first, kernel));
      await this.#apply('delete-destination', kept);
      resetClients?.();
      this.#record(targets, left);
    });
    void this.#sweepUnbound();
    return { additions: targets.map((own) => toChange('new-destination', own)), errors: this.#errors };
  }

  /** Takes deleted targets, and adds them again. Returns the number of entries that each one still has. */
  async #flush(targets: readonly ResetTarget[], trigger: PlacedDestination): Promise<ReadonlyMap<string, number>> {
    const { clock, temporarySysctls } = this.#options;
    let [pending, left] = [targets, new Map<string, number>()];
    for (const [attempt, waitMs] of EXPIRY_WAITS_MS.entries()) {
      if (attempt > 0) await this.#apply('delete-destination', pending);
      await this.#apply('new-destination', [trigger]);
      await withConnectionExpiry(temporarySysctls, async () => {
        await this.#apply('delete-destination', [trigger]);
        await pause(clock, waitMs);
      });
      await this.#apply('new-destination', pending);
      left = await this.#countUsed(pending);
      pending = pending.filter((own) => left.has(toPlaceKey(own)));
      if (pending.length === 0) break;
    }
    return left;
  }

  async #countUsed(places: readonly PlacedDestination[]): Promise<Map<string, number>> {
    const used = new Map<string, number>();
    for (const [id, own] of Map.groupBy(places, (place) => place.id)) {
      const found = await this.#options.ipvs.destinations(id);
      for (const place of own) used.set(toPlaceKey(place), countEntries(found, place.destination));
    }
    return new Map([...used].filter(([, count]) => count > 0));
  }

  #record(targets: readonly ResetTarget[], left: ReadonlyMap<string, number>): void {
    const { journal } = this.#options;
    for (const target of targets) {
      const [key, { name: service, entries }] = [toPlaceKey(target), target];
      if ((left.get(key) ?? 0) >= entries) {
        this.#unflushed.add(key);
        const message = `the kernel did not end the connections to ${key}, as before Linux 5.9; the realserver leaves the table, and each connection ends at its next packet`;
        journal.log('warning', 'ipvs.expire_failed', message, { service });
      } else if (!this.#done.has(key)) {
        const message = `${service}: reset the connections to ${key} (${entries} in the IPVS table)`;
        journal.log('notice', 'ipvs.connections_reset', message, { service });
      }
      this.#done.add(key);
    }
  }

  /** An entry that connection sync brings while its destination is deleted shows in no counter, and no flush finds it. */
  async #sweepUnbound(): Promise<void> {
    const { closed, view } = this.#options;
    this.#isSweepDue = true;
    if (this.#isSweeping) return;
    this.#isSweeping = true;
    while (this.#isSweepDue) {
      this.#isSweepDue = false;
      const endpoint = view.stored && findSyncEndpoint(view.stored.config, view.stored.self);
      const [resets, select] = [this.#resets, this.#select(this.#resets)];
      // A large table takes seconds to list, and a destination may serve again by then.
      const isCurrent = (): boolean => resets.every((own) => this.#keys.has(toPlaceKey(own)));
      if (endpoint)
        await closed
          .expireSelected((entry) => select(entry) && isCurrent(), endpoint)
          .catch((error: Error) => this.#warn(error));
    }
    this.#isSweeping = false;
  }

  #select(places: readonly PlacedDestination[]): EntryFilter {
    const config = this.#options.view.stored?.config;
    const byAddress = Map.groupBy(places, ({ destination }) => toKernelAddress(destination.address));
    return (entry) =>
      config !== undefined &&
      (byAddress.get(entry.destination) ?? []).some(
        ({ name, destination: { port } }) =>
          (port === 0 || port === entry.destinationPort) && getOwners(config).findService(entry)?.name === name,
      );
  }

  async #apply(op: Operation, places: readonly PlacedDestination[]): Promise<void> {
    if (places.length === 0) return;
    const results = await this.#options.ipvs.apply(places.map((own) => toChange(op, own)));
    this.#errors.push(...results.flatMap((error) => error?.message ?? []));
  }

  #warn({ message }: Error): undefined {
    this.#options.journal.log('warning', 'ipvs.expire_failed', `cannot find all connections to reset: ${message}`);
  }
}

type Operation = 'new-destination' | 'delete-destination';

function toChange(op: Operation, { id, destination }: PlacedDestination): IpvsChange {
  return { op, id, destination };
}
