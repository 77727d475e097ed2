/** Waits on a clock that a test can replace. */
import type { Clock } from '../kernel/clock.ts';

export function pause(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => clock.setTimer(clock.now() + ms, resolve));
}
