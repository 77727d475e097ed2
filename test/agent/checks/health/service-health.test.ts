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
    const servingSince = new Map(NAMES.map((name) => [name, 0]));
    const health = updateServiceHealth(
      createServiceHealth(0, { quorum: 'down', servingSince }),
      RULES,
      presumed,
      'unknown',
      0,
    );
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

describe('standbys', () => {
  const rules = { ...RULES, failBackAfterMs: 30_000 };
  /** A capital letter is a standby. `-` marks a realserver as down, `?` as unchecked, and `0` as drained. */
  const parse = (text, sinceMs) =>
    text.split(' ').map(([name, mark]) => ({
      ...member(name, { '-': 'down', '?': 'unknown' }[mark] ?? 'up'),
      ...(name < 'a' && { isStandby: true }),
      weight: mark === '0' ? 0 : 1,
      sinceMs,
    }));
  /** Applies an update every 20 s, and returns who serves after each. */
  function play(updates, changes = {}) {
    let health = createServiceHealth(0);
    return updates.map((text, index) => {
      const nowMs = index * 20_000;
      health = updateServiceHealth(health, { ...rules, ...changes }, parse(text, nowMs), 'up', nowMs);
      return health.isSorryActive ? 'sorry' : [...health.servingSince.keys()].join('');
    });
  }

  it.each([
    [
      'serve alone until the fail-back',
      ['a b S', 'a- b S', 'a- b- S', 'a b- S', 'a b S', 'a b S'],
      ['ab', 'b', 'S', 'S', 'S', 'ab'],
    ],
    [
      'wait again if the normal ones fail again',
      ['a- S', 'a S', 'a- S', 'a S', 'a S', 'a S'],
      ['S', 'S', 'S', 'S', 'S', 'a'],
    ],
    ['give the traffic back at once when they fail', ['a- S', 'a S', 'a S-'], ['S', 'S', 'a']],
    ['give the traffic back at once when they are drained', ['a0 S', 'a S', 'a S0'], ['S', 'S', 'a']],
    ['do not start on missing results', ['a? S', 'a S'], ['', 'a']],
    ['come before fail-open', ['a b c d e S', 'a- b- c- d- e- S'], ['abcde', 'S']],
    ['leave fail-open to the normal ones', ['a b S', 'a- b- S-'], ['ab', 'ab']],
  ])('%s', (_name, updates, expected) => expect(play(updates)).toEqual(expected));

  it('come before the sorry server', () => {
    expect(play(['a S', 'a- S', 'a- S-'], { hasSorry: true })).toEqual(['a', 'S', 'sorry']);
  });

  it('join the remaining realservers below the quorum, whatever its hysteresis', () => {
    const quorum = { weight: 2, hysteresis: 1 };
    const updates = ['a b S T', 'a b- S T', 'a b S T', 'a b S T', 'a b S T'];
    expect(play(updates, { quorum })).toEqual(['ab', 'aST', 'aST', 'aST', 'ab']);
  });
});

it('gives no traffic to a realserver whose role is unknown, even with start: up', () => {
  const members = ['up', 'unknown', 'down'].map((role) => ({ ...member(role, 'unknown'), role }));
  const health = updateServiceHealth(createServiceHealth(0), { ...RULES, startsUp: true }, members, 'up', 0);
  expect([...health.servingSince.keys()]).toEqual(['up']);
});
