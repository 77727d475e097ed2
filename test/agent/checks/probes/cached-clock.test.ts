import { expect, it } from 'vitest';
import { createCachedClock } from '../../../../src/agent/checks/probes/cached-clock.ts';

it('the clock is read once for what happens in one go, and anew after it', async () => {
  let readings = 0;
  const now = createCachedClock(() => readings++);
  expect([now(), now()]).toEqual([0, 0]);
  await Promise.resolve();
  expect([now(), now()]).toEqual([1, 1]);
});
