import { expect, it } from 'vitest';
import { INITIAL_FAIL_OPEN_STATE } from '../../../../src/agent/checks/health/fail-open.ts';
import { evaluateReachability, type Reachability } from '../../../../src/agent/checks/health/reachability.ts';
import { createServiceHealth } from '../../../../src/agent/checks/health/service-health.ts';

const rules = { failOpen: { share: 0.8, windowMs: 7_000, settleMs: 10_000 } };
const open = { sinceMs: 1_000, held: new Set(['a']), belowShareSinceMs: null };

it.each<[string, Reachability, 'up' | 'down' | 'unknown', string, typeof open | null, number]>([
  ['half of it lives', 'well', 'up', 'ab', null, 0],
  ['less than half of it lives', 'poor', 'up', 'a', null, 0],
  ['it has no quorum', 'poor', 'down', 'abc', null, 0],
  ['nothing is known yet', 'poor', 'unknown', '', null, 0],
  ['it has just begun to fail', 'poor', 'up', '', open, 10_999],
  ['it fails, and others would have found it, too', 'failing', 'up', '', open, 11_000],
])('%s: %s', (_what, expected, quorum, up, failing, nowMs) => {
  const failOpen = { ...INITIAL_FAIL_OPEN_STATE, up: new Set(up), open: failing };
  expect(evaluateReachability({ ...createServiceHealth(0), quorum, failOpen }, rules, 4, nowMs)).toBe(expected);
});
