/**
 * One reading of a clock for all probes that begin, or end, in one go. Where the kernel has no quick way to its clock, as in some
 * virtual machines, readings would be more than half of a probe's system calls.
 */

/** @returns tells the same time until the code that runs now, and what is queued behind it, is through */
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
