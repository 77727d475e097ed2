import { expect, it } from 'vitest';
import { createCachedClock } from '../../../../src/agent/checks/probes/cached-clock.ts';

it('reads the clock once per synchronous run, and again afterwards', async () => {
  let readings = 0;
  const now = createCachedClock(() => readings++);
  expect([now(), now()]).toEqual([0, 0]);
  await Promise.resolve();
  expect([now(), now()]).toEqual([1, 1]);
});
