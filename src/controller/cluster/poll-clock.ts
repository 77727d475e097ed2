/** The clock of polling loops. Tests replace it so that they do not have to wait. */
import { setTimeout as pause } from 'node:timers/promises';

export interface PollClock {
  /** Monotonic time in ms. */
  now(): number;
  pause(ms: number): Promise<void>;
}

export const SYSTEM_POLL_CLOCK: PollClock = { now: () => performance.now(), pause: (ms) => pause(ms) };
