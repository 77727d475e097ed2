/** The agent's clocks: a monotonic clock for timers and the wall clock for timestamps. */

export interface Clock {
  /**
   * Returns the time of CLOCK_MONOTONIC in fractional ms. The value can be compared between processes and with {@link
   * KernelAddress.refreshedAtMs}.
   */
  now(): number;
  /** Returns the wall-clock time in epoch ms. This clock can jump, so timers use {@link now} instead. */
  wall(): number;
  /**
   * Calls `fn` once when {@link now} reaches `atMs`, at most 1 ms early (the resolution of libuv's timers). If `atMs`
   * is in the past, `fn` is called on the next event loop iteration, never synchronously.
   * @returns a function that cancels the timer; safe to call after the timer has fired
   */
  setTimer(atMs: number, fn: () => void): () => void;
}

/** setTimeout fires immediately for delays above 2^31 − 1 ms, so longer timers run in steps. */
const MAX_TIMEOUT_MS = 2_147_483_647;

function monotonicMs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1000 + nanoseconds / 1e6;
}

function setTimer(atMs: number, fn: () => void): () => void {
  let handle: NodeJS.Timeout;
  const arm = (): void => {
    // setTimeout rounds a fraction down, which would make the timer up to another millisecond early.
    const delayMs = Math.max(0, Math.ceil(atMs - monotonicMs()));
    handle = setTimeout(delayMs > MAX_TIMEOUT_MS ? arm : fn, Math.min(delayMs, MAX_TIMEOUT_MS));
  };
  arm();
  return () => clearTimeout(handle);
}

export const systemClock: Clock = { now: monotonicMs, wall: () => Date.now(), setTimer };
