import { expect, it } from 'vitest';
import { createSettleTimes } from '../../../../src/controller/cluster/verify/settle-times.ts';
import { createStateFinding } from '../../../../src/controller/cluster/verify/state-finding.ts';
import { loadConfig, SHOP } from './director-views.ts';

const getPendingMs = (topology: string) =>
  createSettleTimes(loadConfig(topology), false)(createStateFinding('state.check_pending', { director: 'lb2' }, ''));

it('waits for a slow check that only one director runs', () => {
  const slow = 'checks: [{ http: /index.html, interval: 20s }]';
  const everywhere = getPendingMs(SHOP.replace('checks: [{ http: /index.html }]', slow));
  expect(everywhere).toBeGreaterThan(getPendingMs(SHOP));
  expect(getPendingMs(SHOP.replace('scheduler: rr,', `scheduler: rr, per_director: { lb2: { ${slow} } },`))).toBe(
    everywhere,
  );
});
