/** Recently seen unknown or mismatched VRRP routers, with a bounded number of entries per instance. */
import { type Renames, renameKeys } from '../../../model/config/renamed-instances.ts';
import type { UnknownRouter } from '../protocol/unknown-router.ts';

/** An entry expires when its router has sent nothing for this long. */
const EXPIRY_MS = 60_000;
/**
 * A known peer whose settings differ from the local ones is reported only if the difference lasts this long. A short
 * difference is normal while a new configuration is applied to one director after another.
 */
const MISMATCH_GRACE_MS = 60_000;
/**
 * The maximum number of routers stored for one instance. When the limit is reached, the router that has sent nothing
 * for the longest time is removed.
 */
const MAX_ROUTERS_PER_INSTANCE = 8;

export interface UnknownRouterEntry extends UnknownRouter {
  /** When the router was first seen, on the monotonic clock. */
  readonly sinceMs: number;
  readonly atMs: number;
}

export class UnknownRouterTable {
  readonly #byInstance = new Map<string, readonly UnknownRouterEntry[]>();

  list(instance: string, nowMs: number): UnknownRouterEntry[] {
    return this.#listUnexpired(instance, nowMs).filter(
      ({ isKnown, sinceMs, atMs }) => !isKnown || atMs - sinceMs >= MISMATCH_GRACE_MS,
    );
  }

  record(instance: string, router: UnknownRouter, nowMs: number): void {
    const present = this.#listUnexpired(instance, nowMs);
    const before = present.find(({ source }) => source === router.source);
    const others = present.filter((entry) => entry !== before).slice(1 - MAX_ROUTERS_PER_INSTANCE);
    this.#byInstance.set(instance, [...others, { ...router, sinceMs: before?.sinceMs ?? nowMs, atMs: nowMs }]);
  }

  rename(renames: Renames): void {
    renameKeys(this.#byInstance, renames);
  }

  /** Removes the entries of every instance that is not in `instances`. */
  retainOnly(instances: ReadonlySet<string>): void {
    for (const name of this.#byInstance.keys()) if (!instances.has(name)) this.#byInstance.delete(name);
  }

  #listUnexpired(instance: string, nowMs: number): readonly UnknownRouterEntry[] {
    return (this.#byInstance.get(instance) ?? []).filter(({ atMs }) => nowMs - atMs < EXPIRY_MS);
  }
}
