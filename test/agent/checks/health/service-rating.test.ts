import { expect, it } from 'vitest';
import { createServiceHealth, updateServiceHealth } from '../../../../src/agent/checks/health/service-health.ts';
import { rateService } from '../../../../src/agent/checks/health/service-rating.ts';

const rules = { quorum: { weight: 1, hysteresis: 0 }, failOpen: { share: 0.8, windowMs: 7_000, settleMs: 10_000 } };
/** Up, presumed up, down, recovering, and without a result. */
const MEMBERS = {
  u: { verdict: 'up' },
  p: { verdict: 'up', isPresumedUp: true },
  d: { verdict: 'down' },
  r: { verdict: 'down', isRecovering: true },
  '?': { verdict: 'unknown' },
};

it.each([
  ['uudd', 'confirmed isWell'],
  ['uddd', 'confirmed'],
  ['????', 'unconfirmed'],
  ['pppp', 'unconfirmed'],
  ['pppp uppp', 'confirmed isWell'],
  ['uuuu dddd', 'lost isFailOpen'],
  ['dddd', 'lost isEmpty'],
  ['dddd rddd', 'returning isEmpty'],
])('rates the results %s as %s', (steps, expected) => {
  let [health, members] = [createServiceHealth(0), []];
  for (const step of steps.split(' ')) {
    members = [...step].map((letter, name) => ({ name, weight: 1, sinceMs: 0, ...MEMBERS[letter] }));
    health = updateServiceHealth(health, rules, members, 'unknown', 0);
  }
  const { quorum, ...rest } = rateService(health, rules, members);
  expect([quorum, ...Object.keys(rest).filter((flag) => rest[flag] === true)].join(' ')).toBe(expected);
});
