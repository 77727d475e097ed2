import { expect, it } from 'vitest';
import { INITIAL_FAIL_OPEN_STATE } from '../../../../src/agent/checks/health/fail-open.ts';
import {
  evaluateReachability,
  type Reachability,
} from '../../../../src/agent/checks/health/realserver-reachability.ts';
import { createServiceHealth } from '../../../../src/agent/checks/health/service-health.ts';

const rules = { failOpen: { share: 0.8, windowMs: 7_000, settleMs: 10_000 } };
const open = { sinceMs: 1_000, held: new Set(['a']), belowShareSinceMs: null };

it.each<[string, Reachability, 'up' | 'down' | 'unknown', string, typeof open | null, number]>([
  ['half of the realservers are up', 'well', 'up', 'ab', null, 0],
  ['fewer than half of the realservers are up', 'poor', 'up', 'a', null, 0],
  ['the service has no quorum', 'poor', 'down', 'abc', null, 0],
  ['there are no check results yet', 'poor', 'unknown', '', null, 0],
  ['fail-open has just started', 'poor', 'up', '', open, 10_999],
  ['fail-open has lasted long enough for other directors to notice', 'failing', 'up', '', open, 11_000],
])('%s: %s', (_what, expected, quorum, up, failing, nowMs) => {
  const failOpen = { ...INITIAL_FAIL_OPEN_STATE, up: new Set(up), open: failing };
  expect(evaluateReachability({ ...createServiceHealth(0), quorum, failOpen }, rules, 4, nowMs)).toBe(expected);
});
