import { expect, it, vi } from 'vitest';
import { pollUntil } from '../../../src/controller/reach/poll-clock.ts';

it('returns the last value after the timeout', async () => {
  let nowMs = 0;
  const time = {
    now: () => nowMs,
    pause: async (ms) => {
      nowMs += ms;
    },
  };
  expect(await pollUntil({ time, intervalMs: 300, timeoutMs: 1_000, read: () => nowMs, isDone: () => false })).toBe(
    1_200,
  );
});

it('is not ended by a step of the wall clock', async ({ onTestFinished }) => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  let reads = 0;
  const read = () => {
    vi.setSystemTime(Date.now() + 86_400_000);
    reads += 1;
    return reads === 3 ? 'done' : null;
  };
  expect(await pollUntil({ intervalMs: 1, timeoutMs: 60_000, read })).toBe('done');
});

it('ends its pause when the signal aborts', async () => {
  const aborter = new AbortController();
  const poll = {
    intervalMs: 3_600_000,
    timeoutMs: 7_200_000,
    read: () => null,
    onWait: () => setImmediate(() => aborter.abort()),
  };
  expect(await pollUntil({ ...poll, signal: aborter.signal })).toBeNull();
});

it('lets the read report an abort that came during the pause', async () => {
  const aborter = new AbortController();
  const poll = pollUntil({
    signal: aborter.signal,
    intervalMs: 3_600_000,
    timeoutMs: 7_200_000,
    read: () => aborter.signal.throwIfAborted() ?? null,
    onWait: () => aborter.abort(new Error('interrupted')),
  });
  await expect(poll).rejects.toThrow('interrupted');
});
