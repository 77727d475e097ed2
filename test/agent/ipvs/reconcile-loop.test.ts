import { expect, it } from 'vitest';
import { ReconcileLoop } from '../../../src/agent/ipvs/reconcile-loop.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';

/** Returns the pause, in ms, that follows a reconciliation that takes `takesMs`. */
async function measurePause(takesMs: number): Promise<number> {
  const clock = new FakeClock();
  const loop = new ReconcileLoop({
    clock,
    reconcile: async () => clock.stall(takesMs),
    onReconciled: () => {},
    onTick: () => {},
    onFailure: (error) => {
      throw error;
    },
  });
  loop.start();
  await expect.poll(() => clock.nextAtMs()).toBeDefined();
  const pauseMs = (clock.nextAtMs() ?? 0) - clock.now();
  loop.stop();
  return pauseMs;
}

it.each([
  ['twice a second', 0, 500],
  ['twice a second if it takes 100 ms', 100, 400],
  ['at most a quarter of the time if it is slow', 400, 1_200],
  ['within five seconds after a very slow run', 40_000, 5_000],
])('reconciles the table %s', async (_title, takesMs, pauseMs) => {
  expect(await measurePause(takesMs)).toBe(pauseMs);
});

it('spends at most a quarter of the time on a cause that never stops', async () => {
  const [clock, starts] = [new FakeClock(), []];
  const loop = new ReconcileLoop({
    clock,
    reconcile: async () => {
      starts.push(clock.now());
      loop.schedulePaced('again');
      clock.stall(100);
    },
    onReconciled: () => {},
  });
  loop.schedulePaced('first');
  for (let round = 1; round <= 3; round++) {
    await expect.poll(() => clock.nextAtMs(), { interval: 1 }).toBeDefined();
    clock.advance(clock.nextAtMs() - clock.now());
    await expect.poll(() => starts.length, { interval: 1 }).toBe(round);
  }
  loop.stop();
  expect(starts.map((atMs) => atMs - starts[0])).toEqual([0, 400, 800]);
});
