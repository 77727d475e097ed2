/** Polls with a deadline on a monotonic clock. Tests replace the clock to avoid real delays. */
import { getSystem } from '../system.ts';

export interface PollClock {
  /** Monotonic time in ms. */
  now(): number;
  /** Ends early if the signal aborts. */
  pause(ms: number, signal?: AbortSignal): Promise<void>;
}

export const SYSTEM_POLL_CLOCK: PollClock = {
  now: () => getSystem().now(),
  pause: (ms, signal) =>
    new Promise((resolve) => {
      const end = (): void => {
        cancel();
        signal?.removeEventListener('abort', end);
        resolve();
      };
      const cancel = getSystem().setTimer(ms, end);
      signal?.addEventListener('abort', end);
      if (signal?.aborted) end();
    }),
};

/** @returns a function that ends the repetition */
export function repeatEvery(ms: number, work: () => void): () => void {
  const run = (): void => {
    cancel = getSystem().setTimer(ms, run);
    work();
  };
  let cancel = getSystem().setTimer(ms, run);
  return () => cancel();
}

export interface Poll<Value> {
  readonly time?: PollClock | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly read: (isFirst: boolean) => Value | Promise<Value>;
  /** By default, the poll ends with the first value that is not null. */
  readonly isDone?: (value: Value) => boolean;
  /** Called before each pause. */
  readonly onWait?: (value: Value, isFirst: boolean) => void;
}

/**
 * Reads a value until it is done, the time is up or the signal aborts. It reads at least once, and after every
 * pause, so that a read that takes the signal reports the abort itself.
 * @returns the last value, from which the caller tells how the poll has ended
 */
export async function pollUntil<Value>(poll: Poll<Value>): Promise<Value> {
  const { time = SYSTEM_POLL_CLOCK, signal, intervalMs, timeoutMs, read, isDone = (value) => value !== null } = poll;
  const deadline = time.now() + timeoutMs;
  for (let isFirst = true; ; isFirst = false) {
    const value = await read(isFirst);
    if (isDone(value) || signal?.aborted || time.now() >= deadline) return value;
    poll.onWait?.(value, isFirst);
    await time.pause(intervalMs, signal);
  }
}

/** Returns the result of `work`, or that of `onLate` if it takes longer than `ms`. The work goes on. */
export async function orLate<Value>(work: Promise<Value>, ms: number, onLate: () => Value): Promise<Value> {
  const late = Promise.withResolvers<void>();
  const cancel = getSystem().setTimer(ms, late.resolve);
  return Promise.race([work, late.promise.then(onLate)]).finally(cancel);
}
