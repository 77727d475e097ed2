/**
 * A mutable copy of the state of all VRRP instances, which is used while one event is processed. It also collects the
 * actions (effects) that the event causes. The functions that change this copy are in reconfigure-router.ts,
 * apply-tracking.ts and sync-group.ts.
 */

import { type Renames, withRenamedKeys } from '../../../model/config/renamed-instances.ts';
import { formatConflictFaults } from './address-conflicts.ts';
import { evaluateTrackers, waitForTable } from './evaluate-trackers.ts';
import type { Effect, Instance, InstanceEvent } from './instance-state.ts';
import type { AddedVips, Probing, Router, RouterStep, StaleMaster } from './router-state.ts';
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

export class RouterDraft {
  readonly nowMs: number;
  around: TrackedState;
  holds: readonly Hold[];
  /** Duplicate address detection state, by instance name. */
  probing: Readonly<Record<string, Probing>>;
  addedVips: Readonly<Record<string, AddedVips>>;
  staleMasters: Readonly<Record<string, StaleMaster>>;
  readonly effects: Effect[] = [];
  readonly #instances: Map<string, Instance>;

  constructor(router: Router, nowMs: number) {
    this.nowMs = nowMs;
    this.around = router.around;
    this.holds = router.holds;
    this.probing = router.probing ?? {};
    this.addedVips = router.addedVips ?? {};
    this.staleMasters = router.staleMasters ?? {};
    this.#instances = new Map(Object.entries(router.instances));
  }

  /** Returns a copy of the list, so that callers can change instances while they iterate. */
  get instances(): readonly Instance[] {
    return [...this.#instances.values()];
  }

  get(name: string): Instance | undefined {
    return this.#instances.get(name);
  }

  put(instance: Instance): void {
    this.#instances.set(instance.setup.name, instance);
  }

  delete(name: string): void {
    this.#instances.delete(name);
  }

  /** Gives instances new names. Their states, holds and probes stay as they are. */
  rename(renames: Renames): void {
    const toNewName = (name: string): string => renames.get(name) ?? name;
    const { instances } = this;
    this.#instances.clear();
    for (const instance of instances)
      this.put({ ...instance, setup: { ...instance.setup, name: toNewName(instance.setup.name) } });
    this.holds = this.holds.map((hold) => ({ ...hold, instance: hold.instance && toNewName(hold.instance) }));
    this.probing = withRenamedKeys(this.probing, renames);
    this.addedVips = withRenamedKeys(this.addedVips, renames);
    this.staleMasters = withRenamedKeys(this.staleMasters, renames);
  }

  /** Sends an event to one instance. Does nothing if the instance does not exist. */
  dispatch(name: string, event: InstanceEvent): void {
    const instance = this.#instances.get(name);
    if (instance === undefined) return;
    const stepped = step(instance, event, this.nowMs);
    this.#instances.set(name, stepped.instance);
    this.effects.push(...stepped.effects);
  }

  dispatchToAll(event: InstanceEvent): void {
    for (const name of this.#instances.keys()) this.dispatch(name, event);
  }

  /** Returns an instance's priority, its faults and what it must wait for. See {@link computeEligibility}. */
  getEligibility(instance: Instance): Eligibility {
    return computeEligibility(this, instance, this.nowMs);
  }

  result(): RouterStep {
    const { around, holds, probing, addedVips, staleMasters, effects } = this;
    const instances = Object.fromEntries(this.#instances);
    const added = Object.keys(addedVips).length === 0 ? {} : { addedVips };
    const stale = Object.keys(staleMasters).length === 0 ? {} : { staleMasters };
    return { router: { instances, around, holds, probing, ...added, ...stale }, effects };
  }
}

/**
 * Computes an instance's priority, its faults, and what it must wait for before it may become MASTER. The inputs are
 * the trackers, duplicate address detection and the holds (rules that keep this director from becoming MASTER).
 */
export function computeEligibility(router: Omit<Router, 'instances'>, instance: Instance, nowMs: number): Eligibility {
  const { around, holds, probing = {} } = router;
  const eligibility = applyProbeResults(
    waitForTable(evaluateTrackers(instance.setup, around, nowMs), instance, around, nowMs),
    probing[instance.setup.name],
    instance,
  );
  return applyHolds(eligibility, holds, instance, nowMs);
}
