/**
 * Shares one clock reading between all probes that start or finish together. On some virtual machines, reading the
 * clock needs a system call. Without sharing, these calls would be more than half of all system calls of a probe.
 */

/**
 * Returns a clock that caches the result of `now`. The cached time is used until the current code and the already
 * queued microtasks have run.
 */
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
