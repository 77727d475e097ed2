/** Waits for a condition in real time, and returns its value. A test that only asserts uses `expect.poll`. */
import { setTimeout as sleep } from 'node:timers/promises';

/** A probe that starts a program would otherwise keep a processor busy. */
const SLOW_PROBE_PAUSE_MS = 50;

/**
 * Polls `probe` until it returns a value other than undefined or false.
 * @param everyMs - the shortest pause between two probes
 */
export async function waitUntil<Value>(
  description: string | (() => string),
  probe: () => Value | undefined | false | Promise<Value | undefined | false>,
  withinMs = 15_000,
  everyMs = 5,
): Promise<Value> {
  const endMs = performance.now() + withinMs;
  for (;;) {
    // Check the deadline before probing, so that a slow probe is followed by one more attempt.
    const startMs = performance.now();
    const isLast = startMs > endMs;
    const value = await probe();
    if (value !== undefined && value !== false) return value;
    if (isLast)
      throw new Error(
        `timed out after ${withinMs} ms waiting until ${typeof description === 'string' ? description : description()}`,
      );
    await sleep(Math.max(everyMs, Math.min(5 * (performance.now() - startMs), SLOW_PROBE_PAUSE_MS)));
  }
}

/** Polls `read` until `isDone` accepts the value. The error after `withinMs` quotes the last value. */
export async function eventually<Value>(
  read: () => Promise<Value>,
  isDone: (value: Value) => boolean,
  withinMs = 10_000,
): Promise<Value> {
  let last: Value;
  const probe = async () => {
    last = await read();
    return Boolean(isDone(last));
  };
  await waitUntil(() => `the value is accepted; the last one was ${JSON.stringify(last)}`, probe, withinMs, 50);
  return last;
}
