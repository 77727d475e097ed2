import { expect, it } from 'vitest';
import type { HealthStatus } from '../../../../src/agent/checks/health/check-state.ts';
import { updateScriptTracker } from '../../../../src/agent/checks/health/script-tracker.ts';

it.each<[HealthStatus, string, string]>([
  ['unknown', '+', 'u'],
  ['unknown', '-', 'd'],
  ['up', '---', 'uud'],
  ['up', '--+--', 'uuuuu'],
  ['down', '++', 'du'],
  ['down', '+-++', 'dddu'],
])('from %s the runs %s give %s (rise 2, fall 3)', (state, runs, states) => {
  let tracker = { state, contraryResults: 0, isSettled: state !== 'unknown' };
  const seen = [...runs].map((sign) => {
    tracker = updateScriptTracker(tracker, { rise: 2, fall: 3 }, sign === '+');
    return tracker.state[0];
  });
  expect(seen.join('')).toBe(states);
});
