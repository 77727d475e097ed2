import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Polls `probe` until it returns a value other than undefined or false.
 * @param everyMs - the polling interval; raise it if the probe starts a program
 */
export async function waitUntil<Value>(
  description: string | (() => string),
  probe: () => Value | undefined | false,
  withinMs = 15_000,
  everyMs = 5,
): Promise<Value> {
  const endMs = performance.now() + withinMs;
  for (;;) {
    // Check the deadline before probing, so that a slow probe is followed by one more attempt.
    const isLast = performance.now() > endMs;
    const value = probe();
    if (value !== undefined && value !== false) return value;
    if (isLast)
      throw new Error(
        `timed out after ${withinMs} ms waiting until ${typeof description === 'string' ? description : description()}`,
      );
    await sleep(everyMs);
  }
}
