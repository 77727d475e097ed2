import { expect, it } from 'vitest';
import { momentOf } from '../../../../src/agent/checks/probes/cached-clock.ts';

it('the clock is read once for what happens in one go, and anew after it', async () => {
  let readings = 0;
  const moment = momentOf(() => readings++);
  expect([moment(), moment()]).toEqual([0, 0]);
  await Promise.resolve();
  expect([moment(), moment()]).toEqual([1, 1]);
});
