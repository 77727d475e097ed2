/**
 * Holds a {@link Router} in maps, so that an event can read and replace a few instances without copying all of them.
 * Does no I/O.
 */
import type { Address } from '../../../model/address.ts';
import type { Instance } from './instance-state.ts';
import type { AddedVips, Probing, Router, Scope, StaleMaster } from './router-state.ts';
import type { Hold } from './takeover-hold.ts';
import type { TrackedState } from './tracked-state.ts';

/** The fields of {@link Router}, for all instances or for those of a {@link Scope}. The keys are instance names. */
export interface RouterMaps {
  readonly around: TrackedState;
  readonly holds: readonly Hold[];
  readonly instances: ReadonlyMap<string, Instance>;
  readonly probing: ReadonlyMap<string, Probing>;
  readonly addedVips: ReadonlyMap<string, AddedVips>;
  readonly staleMasters: ReadonlyMap<string, StaleMaster>;
}

export class RouterTable implements RouterMaps {
  around: TrackedState;
  holds: readonly Hold[];
  readonly instances: Map<string, Instance>;
  readonly probing: Map<string, Probing>;
  readonly addedVips: Map<string, AddedVips>;
  readonly staleMasters: Map<string, StaleMaster>;
  #vips: ReadonlySet<Address> | undefined;

  constructor({ around, holds, instances, probing = {}, addedVips = {}, staleMasters = {} }: Router) {
    this.around = around;
    this.holds = holds;
    this.instances = new Map(Object.entries(instances));
    this.probing = new Map(Object.entries(probing));
    this.addedVips = new Map(Object.entries(addedVips));
    this.staleMasters = new Map(Object.entries(staleMasters));
  }

  /** The VIPs that the instances use. */
  get vips(): ReadonlySet<Address> {
    this.#vips ??= listUsedVips(this);
    return this.#vips;
  }

  /** Stores the result of an event. */
  update(changed: RouterMaps, scope: Scope | undefined): void {
    const names = scope?.instances;
    const hasNewSetup = (name: string): boolean =>
      this.instances.get(name)?.setup !== changed.instances.get(name)?.setup;
    if (names === undefined || names.some(hasNewSetup)) this.#vips = undefined;
    this.around = changed.around;
    this.holds = changed.holds;
    replaceEntries(this.instances, changed.instances, names);
    replaceEntries(this.probing, changed.probing, names);
    replaceEntries(this.addedVips, changed.addedVips, names);
    replaceEntries(this.staleMasters, changed.staleMasters, names);
  }

  toRouter(): Router {
    const { around, holds, instances, probing, addedVips, staleMasters } = this;
    return {
      instances: Object.fromEntries(instances),
      around,
      holds,
      probing: Object.fromEntries(probing),
      ...(addedVips.size > 0 && { addedVips: Object.fromEntries(addedVips) }),
      ...(staleMasters.size > 0 && { staleMasters: Object.fromEntries(staleMasters) }),
    };
  }
}

export function listUsedVips({ instances }: Pick<RouterMaps, 'instances'>): ReadonlySet<Address> {
  return new Set([...instances.values()].flatMap(({ setup }) => setup.addresses.map(({ address }) => address)));
}

/** @param names - the keys to copy; undefined copies all */
export function copyEntries<Value>(
  source: ReadonlyMap<string, Value>,
  names: readonly string[] | undefined,
): Map<string, Value> {
  const copy = new Map<string, Value>();
  if (source.size > 0) replaceEntries(copy, source, names);
  return copy;
}

function replaceEntries<Value>(
  target: Map<string, Value>,
  source: ReadonlyMap<string, Value>,
  names: readonly string[] | undefined,
): void {
  if (names === undefined) target.clear();
  for (const name of names ?? source.keys()) {
    const value = source.get(name);
    if (value === undefined) target.delete(name);
    else target.set(name, value);
  }
}
