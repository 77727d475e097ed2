/** Strangers that were heard lately, a few of each instance, whatever is sent to us. */
import type { UnknownRouter } from '../protocol/unknown-router.ts';

/** One that was silent for so long is over. */
const EXPIRY_MS = 60_000;
/**
 * A director that says something else is told of when that lasts: while a configuration goes round, one director has it before
 * the others, and that is nothing to be alarmed about.
 */
const MISMATCH_GRACE_MS = 60_000;
/** Of each instance; the one that was silent longest makes room. */
const MAX_ROUTERS_PER_INSTANCE = 8;

export interface UnknownRouterEntry extends UnknownRouter {
  /** Monotonic. */
  readonly sinceMs: number;
  readonly atMs: number;
}

export class UnknownRouterTable {
  readonly #byInstance = new Map<string, readonly UnknownRouterEntry[]>();

  /** @param of - an instance */
  list(instance: string, nowMs: number): UnknownRouterEntry[] {
    return this.#listUnexpired(instance, nowMs).filter(
      ({ isKnown, sinceMs }) => !isKnown || nowMs - sinceMs >= MISMATCH_GRACE_MS,
    );
  }

  record(instance: string, router: UnknownRouter, nowMs: number): void {
    const present = this.#listUnexpired(instance, nowMs);
    const before = present.find(({ source }) => source === router.source);
    const others = present.filter((stranger) => stranger !== before).slice(1 - MAX_ROUTERS_PER_INSTANCE);
    this.#byInstance.set(instance, [...others, { ...router, sinceMs: before?.sinceMs ?? nowMs, atMs: nowMs }]);
  }

  /** Forgets instances that are no longer there. */
  retainOnly(instances: ReadonlySet<string>): void {
    for (const name of this.#byInstance.keys()) if (!instances.has(name)) this.#byInstance.delete(name);
  }

  #listUnexpired(instance: string, nowMs: number): readonly UnknownRouterEntry[] {
    return (this.#byInstance.get(instance) ?? []).filter(({ atMs }) => nowMs - atMs < EXPIRY_MS);
  }
}
