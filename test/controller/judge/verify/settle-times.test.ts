import { expect, it } from 'vitest';
import { createSettleTimes } from '../../../../src/controller/judge/verify/settle-times.ts';
import { createFinding } from '../../../../src/model/finding.ts';
import { loadConfig, SHOP } from './director-views.ts';

const getPendingMs = (topology: string) =>
  createSettleTimes(loadConfig(topology), false)(createFinding('state.check_pending', { director: 'lb2' }, ''));

it('waits for a slow check that only one director runs', () => {
  const slow = 'checks: [{ http: /index.html, interval: 20s }]';
  const everywhere = getPendingMs(SHOP.replace('checks: [{ http: /index.html }]', slow));
  expect(everywhere).toBeGreaterThan(getPendingMs(SHOP));
  expect(getPendingMs(SHOP.replace('scheduler: rr,', `scheduler: rr, per_director: { lb2: { ${slow} } },`))).toBe(
    everywhere,
  );
});

it('waits for the first result of a script for as long as it may run', () => {
  const tracked = SHOP.replace('prefer: [lb1, lb2]', 'prefer: [lb1, lb2], track: { scripts: [slow] }');
  const config = loadConfig(`${tracked}scripts: { slow: { run: [/bin/true], interval: 2m } }\n`);
  const pending = createFinding('state.tracker_pending', { director: 'lb2' }, '');
  expect(createSettleTimes(config, false)(pending)).toBeGreaterThan(120_000);
});
