import { describe, expect, it } from 'vitest';
import {
  createServiceHealth,
  isKeptByFailOpen,
  type ServiceMember,
  type ServiceRules,
  updateServiceHealth,
} from '../../../../src/agent/checks/health/service-health.ts';

const RULES: ServiceRules = {
  quorum: { weight: 1, hysteresis: 0 },
  failOpen: { share: 0.8, windowMs: 7_000, settleMs: 10_000 },
  startsUp: false,
  hasSorry: false,
};

const member = (name: string, verdict: 'up' | 'down', isMeant = false): ServiceMember => {
  return {
    name,
    verdict,
    isDeliberate: isMeant,
    isPresumed: false,
    sinceMs: 100,
    weight: 1,
    error: verdict === 'down' ? 'x' : null,
  };
};

const NAMES = ['a', 'b', 'c'];

function applyUpdates(...updates: readonly (readonly ServiceMember[])[]) {
  let health = createServiceHealth(0);
  for (const [index, members] of updates.entries())
    health = updateServiceHealth(health, RULES, members, 'unknown', 100 * index);
  return health;
}

describe('a service whose realservers all fail at once', () => {
  const up = NAMES.map((name) => member(name, 'up'));

  it('keeps them in service, but has no quorum and no healthy weight', () => {
    const health = applyUpdates(up, NAMES.map((name) => member(name, 'down'))); // biome-ignore format: keeps both updates on one line
    expect([NAMES.filter((name) => isKeptByFailOpen(health, name)), health.quorum]).toEqual([NAMES, 'down']);
    expect(health.healthyWeight).toEqual({ alive: 0, undecided: 0 });
  });

  it('does not activate the sorry server during fail-open', () => {
    const rules = { ...RULES, hasSorry: true };
    const before = updateServiceHealth(createServiceHealth(0), rules, up, 'up', 0);
    const down = NAMES.map((name) => member(name, 'down'));
    const { quorum, isSorryActive, servingSince } = updateServiceHealth(before, rules, down, 'up', 100);
    expect([quorum, isSorryActive, [...servingSince.keys()]]).toEqual(['down', false, NAMES]);
  });

  it('does not regain its quorum from the weights that a restarted agent finds in the kernel', () => {
    const presumed = up.map((realserver) => ({ ...realserver, isPresumedUp: true }));
    const health = updateServiceHealth(createServiceHealth(0, { quorum: 'down' }), RULES, presumed, 'unknown', 0);
    expect([health.quorum, health.servingSince.size]).toEqual(['down', 3]);
    expect(updateServiceHealth(health, RULES, up, 'unknown', 100).quorum).toBe('up');
  });

  it('takes them out of service if the failures are deliberate (file checks)', () => {
    const health = applyUpdates(up, NAMES.map((name) => member(name, 'down', true))); // biome-ignore format: keeps both updates on one line
    expect([NAMES.filter((name) => isKeptByFailOpen(health, name)), health.quorum]).toEqual([[], 'down']);
  });

  it('takes out only the deliberately failed realservers during fail-open', () => {
    const down = NAMES.map((name) => member(name, 'down'));
    const health = applyUpdates(up, down, [member('a', 'down', true), ...down.slice(1)]);
    expect(NAMES.filter((name) => isKeptByFailOpen(health, name))).toEqual(['b', 'c']);
  });
});
