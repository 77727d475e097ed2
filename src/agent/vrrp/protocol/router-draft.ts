/**
 * A mutable copy of the VRRP instances that an event touches, which is used while it is processed. It also collects the
 * actions (effects) that the event causes. The functions that change this copy are in reconfigure-router.ts,
 * apply-tracking.ts and sync-group.ts.
 */

import type { Address } from '../../../model/address.ts';
import { type Renames, renameKeys } from '../../../model/config/renamed-instances.ts';
import { formatConflictFaults } from './address-conflicts.ts';
import { evaluateTrackers, waitForTable } from './evaluate-trackers.ts';
import type { Effect, Instance, InstanceEvent } from './instance-state.ts';
import type { AddedVips, Probing, Scope, StaleMaster } from './router-state.ts';
import { copyEntries, listUsedVips, type RouterMaps, type RouterTable } from './router-table.ts';
import { step } from './state-machine.ts';
import { applyHolds, type Hold } from './takeover-hold.ts';
import type { Eligibility, TrackedState } from './tracked-state.ts';

/**
 * Adds the results of duplicate address detection to the conditions that decide whether an instance may become MASTER.
 * A conflict is a fault. While probing is unfinished, the instance may not become MASTER.
 */
export function applyProbeResults(
  eligibility: Eligibility,
  probing: Probing | undefined,
  instance: Instance,
): Eligibility {
  if (probing === undefined || instance.state === 'MASTER') return eligibility;
  const faults = [...eligibility.faults, ...formatConflictFaults(probing.owners)];
  if (probing.owners.length > 0) return { ...eligibility, faults };
  return { ...eligibility, waitingFor: eligibility.waitingFor ?? 'the duplicate address check of its VIPs' };
}

export class RouterDraft implements RouterMaps {
  readonly nowMs: number;
  readonly scope: Scope | undefined;
  around: TrackedState;
  holds: readonly Hold[];
  readonly instances: Map<string, Instance>;
  readonly probing: Map<string, Probing>;
  readonly addedVips: Map<string, AddedVips>;
  readonly staleMasters: Map<string, StaleMaster>;
  readonly effects: Effect[] = [];
  readonly #table: RouterTable;
  #vips: ReadonlySet<Address> | undefined;

  constructor(table: RouterTable, scope: Scope | undefined, nowMs: number) {
    const names = scope?.instances;
    this.#table = table;
    this.nowMs = nowMs;
    this.scope = scope;
    this.around = table.around;
    this.holds = table.holds;
    this.instances = copyEntries(table.instances, names);
    this.probing = copyEntries(table.probing, names);
    this.addedVips = copyEntries(table.addedVips, names);
    this.staleMasters = copyEntries(table.staleMasters, names);
  }

  /** The VIPs of all instances, also of those outside the scope. Do not read this before a new configuration is applied. */
  get vips(): ReadonlySet<Address> {
    this.#vips ??= this.scope === undefined ? listUsedVips(this) : this.#table.vips;
    return this.#vips;
  }

  /** Returns a copy of the list, so that callers can change instances while they iterate. */
  list(): readonly Instance[] {
    return [...this.instances.values()];
  }

  get(name: string): Instance | undefined {
    return this.instances.get(name);
  }

  put(instance: Instance): void {
    this.instances.set(instance.setup.name, instance);
  }

  /** Gives instances new names. Their states, holds and probes stay as they are. */
  rename(renames: Renames): void {
    const toNewName = (name: string): string => renames.get(name) ?? name;
    const instances = this.list();
    this.instances.clear();
    for (const instance of instances)
      this.put({ ...instance, setup: { ...instance.setup, name: toNewName(instance.setup.name) } });
    this.holds = this.holds.map((hold) => ({ ...hold, instance: hold.instance && toNewName(hold.instance) }));
    renameKeys(this.probing, renames);
    renameKeys(this.addedVips, renames);
    renameKeys(this.staleMasters, renames);
  }

  /** Sends an event to one instance. Does nothing if the instance does not exist. */
  dispatch(name: string, event: InstanceEvent): void {
    const instance = this.instances.get(name);
    if (instance === undefined) return;
    const stepped = step(instance, event, this.nowMs);
    this.instances.set(name, stepped.instance);
    this.effects.push(...stepped.effects);
  }

  dispatchToAll(event: InstanceEvent): void {
    for (const name of this.instances.keys()) this.dispatch(name, event);
  }

  /** Returns an instance's priority, its faults and what it must wait for. See {@link computeEligibility}. */
  getEligibility(instance: Instance): Eligibility {
    return computeEligibility(this, instance, this.nowMs);
  }
}

/**
 * Computes an instance's priority, its faults, and what it must wait for before it may become MASTER. The inputs are
 * the trackers, duplicate address detection and the holds (rules that keep this director from becoming MASTER).
 */
export function computeEligibility(router: RouterMaps, instance: Instance, nowMs: number): Eligibility {
  const { around, holds, probing } = router;
  const eligibility = applyProbeResults(
    waitForTable(evaluateTrackers(instance.setup, around, nowMs), instance, around, nowMs),
    probing.get(instance.setup.name),
    instance,
  );
  return applyHolds(eligibility, holds, instance, nowMs);
}
