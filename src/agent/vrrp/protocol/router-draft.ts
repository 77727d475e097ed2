/**
 * One event's way through the instances of a router: a cursor over a copy of it, which gathers effects. The steps of the way are
 * functions of it: router-config.ts, watch.ts, sync-group.ts.
 */

import { applyProbeResults, type Probing } from './duplicate-address-detection.ts';
import type { Effect, Instance, InstanceEvent } from './instance-state.ts';
import type { Router, RouterStep } from './router.ts';
import { step } from './state-machine.ts';
import { applyHolds, type Hold } from './takeover-hold.ts';
import { type Eligibility, evaluateTrackers, type TrackedState } from './tracking.ts';

export class RouterDraft {
  readonly nowMs: number;
  around: TrackedState;
  holds: readonly Hold[];
  /** By instance: those that ask who has their addresses. */
  probing: Readonly<Record<string, Probing>>;
  readonly effects: Effect[] = [];
  readonly #instances: Map<string, Instance>;

  constructor(router: Router, nowMs: number) {
    this.nowMs = nowMs;
    this.around = router.around;
    this.holds = router.holds;
    this.probing = router.probing ?? {};
    this.#instances = new Map(Object.entries(router.instances));
  }

  /** All, as they are now: a copy, so that one may change while it is walked through. */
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

  /** Steps one instance; one that is not there is passed over. */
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

  /** As its surroundings, the holds and its neighbours have it. */
  getEligibility(instance: Instance): Eligibility {
    return computeEligibility(this, instance, this.nowMs);
  }

  result(): RouterStep {
    const { around, holds, probing, effects } = this;
    const instances = Object.fromEntries(this.#instances);
    return { router: { instances, around, holds, probing }, effects };
  }
}

/** As its surroundings, the holds and its neighbours have an instance. */
export function computeEligibility(router: Omit<Router, 'instances'>, instance: Instance, nowMs: number): Eligibility {
  const { around, holds, probing = {} } = router;
  const eligibility = applyProbeResults(
    evaluateTrackers(instance.setup, around, nowMs),
    probing[instance.setup.name],
    instance,
  );
  return applyHolds(eligibility, holds, instance, nowMs);
}
