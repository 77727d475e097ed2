import { onTestFinished, vi } from 'vitest';
import { SYSTEM_POLL_CLOCK } from '../../../src/controller/reach/poll-clock.ts';

/** Until the test ends, a pause between two polls of the controller only moves its clock on. */
export function skipPollPauses() {
  let nowMs = 0;
  const spies = [
    vi.spyOn(SYSTEM_POLL_CLOCK, 'now').mockImplementation(() => nowMs),
    vi.spyOn(SYSTEM_POLL_CLOCK, 'pause').mockImplementation(async (ms) => {
      // Some waits last for minutes, which would take thousands of polls.
      nowMs += 10 * ms;
    }),
  ];
  for (const spy of spies) onTestFinished(() => spy.mockRestore());
}
