import { expect, it } from 'vitest';
import { PacedTask } from '../../../../src/agent/vrrp/process/paced-task.ts';

it('runs once for many requests, and pauses in proportion to its run time', () => {
  let [nowMs, runs] = [0, 0];
  const scheduled: { atMs: number; fn: () => void }[] = [];
  const setTimer = (atMs: number, fn: () => void) => {
    scheduled.push({ atMs, fn });
    return () => undefined;
  };
  const timing = { clock: { now: () => nowMs, setTimer }, afterInput: (fn) => setTimer(nowMs, fn) };
  const task = new PacedTask(timing, 0.25, () => {
    runs++;
    nowMs += 10;
  });
  for (let count = 0; count < 100; count++) task.request();
  scheduled[0].fn();
  task.request();
  expect([runs, scheduled.map(({ atMs }) => atMs)]).toEqual([1, [0, 40]]);
  task.flush();
  scheduled[1].fn();
  expect(runs).toBe(2);
});
