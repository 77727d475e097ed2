/** The clock that polling loops use. Tests replace this clock to avoid real delays. */
import { setTimeout as pause } from 'node:timers/promises';

export interface PollClock {
  /** Monotonic time in ms. */
  now(): number;
  pause(ms: number): Promise<void>;
}

export const SYSTEM_POLL_CLOCK: PollClock = { now: () => performance.now(), pause: (ms) => pause(ms) };
