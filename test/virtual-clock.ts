/** Virtual time for one test: timers, `Date` and the monotonic clocks move only while the test waits. */
import { expect, onTestFinished, vi } from 'vitest';

const STEP_MS = 20;
const LIMIT_MS = 30_000;

/** Call this in a test or in `beforeEach`. The real clocks return when the test has finished. */
export function startVirtualClock() {
  if (vi.isFakeTimers()) return;
  const toFake = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'hrtime', 'performance'];
  vi.useFakeTimers({ toFake, now: 1_800_000_000_000 });
  onTestFinished(() => void vi.useRealTimers());
}

export const runFor = (ms: number) => vi.advanceTimersByTimeAsync(ms);

/** Like `expect.poll`, but lets virtual time pass between the attempts: `await runUntil(read).toBe(1)`. */
export function runUntil(read, isNegated = false) {
  const poll = async (matcher, args) => {
    for (let waitedMs = 0; ; waitedMs += STEP_MS) {
      try {
        const assertion = expect(await read());
        return void (isNegated ? assertion.not : assertion)[matcher](...args);
      } catch (error) {
        if (waitedMs >= LIMIT_MS) throw error;
      }
      await runFor(STEP_MS);
    }
  };
  return new Proxy({}, { get: (_, name) => (name === 'not' ? runUntil(read, true) : (...args) => poll(name, args)) });
}

/** Lets as much virtual time pass as the work needs, and returns its result. */
export async function runThrough<Result>(work: Promise<Result>): Promise<Result> {
  let isSettled = false;
  void Promise.allSettled([work]).then(() => {
    isSettled = true;
  });
  await runFor(0);
  await runUntil(() => isSettled).toBe(true);
  return work;
}
