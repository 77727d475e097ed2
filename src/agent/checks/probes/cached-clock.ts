/**
 * Shares one clock reading between all probes that start or finish together. Where reading the clock needs a system
 * call, as on some virtual machines, the readings would be more than half of a probe's system calls.
 */

/** @returns a clock that gives the same time until the current code and the already queued microtasks have run */
export function createCachedClock(now: () => number): () => number {
  let cached: number | undefined;
  const clear = (): void => {
    cached = undefined;
  };
  return () => {
    if (cached === undefined) {
      cached = now();
      void Promise.resolve().then(clear);
    }
    return cached;
  };
}
