/**
 * Runs the router so that the cost of an event does not depend on the number of instances. It gives each event a scope:
 * the instance that a packet is for, or the instances whose deadline has passed. Their sync groups are added only if
 * the event concerns the other members. The scope is part of the recorded event, so `stepRouter` replays it exactly.
 * Does no I/O.
 */
import type { Claim, ProbedLink } from './address-conflicts.ts';
import { DeadlineQueue } from './deadline-queue.ts';
import { listProbedLinks } from './duplicate-address-detection.ts';
import type { Effect, Instance } from './instance-state.ts';
import { applyEvent, getDeadlineMs, newRouter } from './router.ts';
import type { RouterDraft } from './router-draft.ts';
import type { RouterEvent } from './router-state.ts';
import { copyEntries, RouterTable } from './router-table.ts';
import { listStaleMasterLinks } from './stale-master.ts';
import { concernsGroup } from './sync-group.ts';

/** The instances that an event has touched, by name. An instance that was added or removed is in only one of the maps. */
export interface InstanceChanges {
  readonly before: ReadonlyMap<string, Instance>;
  readonly after: ReadonlyMap<string, Instance>;
}

export interface ScheduledStep extends InstanceChanges {
  /** The event with its scope. */
  readonly event: RouterEvent;
  readonly effects: readonly Effect[];
}

/** Combines consecutive steps: the state before the first one, the state after the last one, and all effects. */
export function mergeSteps(steps: readonly ScheduledStep[]): Omit<ScheduledStep, 'event'> {
  const [before, after] = [new Map<string, Instance>(), new Map<string, Instance>()];
  for (const step of steps) {
    for (const [name, instance] of step.before) {
      before.getOrInsert(name, instance);
      if (!step.after.has(name)) after.delete(name);
    }
    for (const [name, instance] of step.after) after.set(name, instance);
  }
  return { before, after, effects: steps.flatMap(({ effects }) => effects) };
}

export class RouterScheduler {
  readonly table: RouterTable;
  #deadlines = new DeadlineQueue();
  /** The position of each instance in the configuration. */
  #positions: ReadonlyMap<string, number> = new Map();
  /** The names of the members of each sync group. */
  #groups: ReadonlyMap<string | null, readonly string[]> = new Map();
  /** The faults of each sync group member, without those of the other members. */
  readonly #ownFaults = new Map<string, string>();
  readonly #probedLinks = new Map<string, readonly ProbedLink[]>();
  /** The names of the instances, by configured VIP. */
  #owners: ReadonlyMap<string, readonly { readonly name: string }[]> = new Map();

  constructor(startedAtMs: number) {
    this.table = new RouterTable(newRouter(startedAtMs));
  }

  /** When the router needs its next `time` event, or null if no timer is running. */
  get nextDeadlineMs(): number | null {
    return this.#deadlines.earliestMs;
  }

  /** After a `stop` event, this can remain false until other directors have taken over the MASTER roles. */
  get hasStopped(): boolean {
    return this.table.instances.values().every(({ state }) => state === 'INIT');
  }

  get probedLinks(): ReadonlyMap<string, readonly ProbedLink[]> {
    return this.#probedLinks;
  }

  step(input: RouterEvent, nowMs: number): ScheduledStep {
    const { event, draft } = this.#applyInScope(input, nowMs);
    const before = copyEntries(this.table.instances, event.scope?.instances);
    this.table.update(draft, event.scope);
    if (event.type === 'config') this.#indexInstances();
    for (const instance of draft.instances.values()) this.#track(draft, instance);
    return { event, effects: draft.effects, before, after: draft.instances };
  }

  #applyInScope(input: RouterEvent, nowMs: number): { readonly event: RouterEvent; readonly draft: RouterDraft } {
    const apply = (event: RouterEvent) => ({ event, draft: applyEvent(this.table, event, nowMs) });
    const instances = this.#listAddressed(input, nowMs);
    if (instances === undefined) return apply(input);
    if (input.type !== 'yield') {
      const alone = apply({ ...input, scope: { instances, skipsGroups: true } });
      if (!alone.draft.list().some((instance) => this.#needsGroup(alone.draft, instance))) return alone;
    }
    const groups = new Set(instances.map((name) => this.table.instances.get(name)?.setup.syncGroup ?? null));
    const members = [...groups].flatMap((group) => this.#groups.get(group) ?? []);
    return apply({ ...input, scope: { instances: this.#sort([...new Set([...instances, ...members])]) } });
  }

  /** Returns undefined for an event that may change any instance. */
  #listAddressed(event: RouterEvent, nowMs: number): string[] | undefined {
    if ('instance' in event) return [event.instance];
    if (event.type === 'time') return this.#sort(this.#deadlines.listDue(nowMs));
    return event.type === 'claim' ? this.#listAwaiting(event) : undefined;
  }

  /** A reply for a VIP matters only to its instance. One for a director's address matters to all that probe. */
  #listAwaiting({ address, interface: interfaceName }: Claim): string[] {
    const owners = this.#owners.get(address);
    if (owners !== undefined) return owners.map(({ name }) => name);
    const isOnLink = (link: ProbedLink): boolean => link.interface === interfaceName;
    return this.#sort([...this.#probedLinks].flatMap(([name, links]) => (links.some(isOnLink) ? name : [])));
  }

  #needsGroup(draft: RouterDraft, after: Instance): boolean {
    const { name, syncGroup } = after.setup;
    const before = this.table.instances.get(name);
    if (syncGroup === null || before === undefined) return false;
    return concernsGroup(before, after) || draft.getEligibility(after).faults.join() !== this.#ownFaults.get(name);
  }

  #track(draft: RouterDraft, instance: Instance): void {
    const { name, syncGroup } = instance.setup;
    this.#deadlines.set(name, getDeadlineMs(draft, instance, draft.nowMs));
    if (syncGroup !== null && !draft.scope?.skipsGroups)
      this.#ownFaults.set(name, draft.getEligibility(instance).faults.join());
    const mayProbe = draft.probing.size + draft.addedVips.size + draft.staleMasters.size > 0;
    const links = mayProbe ? [...listProbedLinks(draft, name), ...listStaleMasterLinks(draft, name)] : [];
    if (links.length > 0) this.#probedLinks.set(name, links);
    else this.#probedLinks.delete(name);
  }

  #indexInstances(): void {
    const { instances, addedVips } = this.table;
    const setups = [...instances].map(([name, { setup }]) => addedVips.get(name)?.setup ?? setup);
    const groups = [...Map.groupBy(setups, ({ syncGroup }) => syncGroup)].filter(([group]) => group !== null);
    const vips = setups.flatMap(({ name, addresses }) => addresses.map(({ address }) => ({ name, address })));
    this.#positions = new Map(setups.map(({ name }, position) => [name, position]));
    this.#groups = new Map(groups.map(([group, members]) => [group, members.map(({ name }) => name)]));
    this.#owners = Map.groupBy(vips, ({ address }) => address);
    this.#deadlines = new DeadlineQueue();
    this.#ownFaults.clear();
    this.#probedLinks.clear();
  }

  #sort(names: string[]): string[] {
    return names.sort((a, b) => (this.#positions.get(a) ?? 0) - (this.#positions.get(b) ?? 0));
  }
}
