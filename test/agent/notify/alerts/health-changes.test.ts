import { describe, expect, it } from 'vitest';
import type { HealthStatus } from '../../../../src/agent/checks/health/check-state.ts';
import type { ProbePlan } from '../../../../src/agent/checks/health/probes-from-config.ts';
import {
  buildHealthSnapshot,
  findHealthChanges,
  keepKnownHealth,
} from '../../../../src/agent/notify/alerts/health-changes.ts';

/** Two realservers of the service http. The first has two checks. */
const plan = {
  destinations: [
    { service: 'http', realserver: 'web1', probes: ['a', 'b'] },
    { service: 'http', realserver: 'web2', probes: ['c'] },
  ],
  probes: new Map(),
} as unknown as ProbePlan;

const snapshot = (a: HealthStatus, b: HealthStatus, c: HealthStatus, draining: string[] = []) => {
  const verdicts: Record<string, HealthStatus> = { a, b, c };
  return buildHealthSnapshot(
    plan,
    (key) => ({
      verdict: verdicts[key]!,
      lastError: verdicts[key] === 'down' ? `${key} is refused` : null,
      sinceMs: 0,
      contraryResults: 0,
      nextMs: 0,
      latencyMs: null,
      falls: 0,
      weight: null,
    }),
    (_service, realserver) => draining.includes(realserver),
  );
};
const describeChanges = (before: ReturnType<typeof snapshot>, after: ReturnType<typeof snapshot>) =>
  findHealthChanges(before, keepKnownHealth(before, after)).map(
    ({ realserver, from, to, cause }) => `${realserver ?? 'all'}: ${from} → ${to}, ${cause}`,
  );

describe('health changes between two snapshots', () => {
  it.each<[string, ReturnType<typeof snapshot>, ReturnType<typeof snapshot>, string[]]>([
    ['identical snapshots have no changes', snapshot('up', 'up', 'down'), snapshot('up', 'up', 'down'), []],
    [
      'the first successful results are not a change',
      snapshot('unknown', 'up', 'unknown'),
      snapshot('up', 'up', 'up'),
      [],
    ],
    [
      'one failing check takes the realserver down',
      snapshot('up', 'up', 'up'),
      snapshot('up', 'down', 'up'),
      ['web1: up → down, b is refused'],
    ],
    ['a self-drain is not a change', snapshot('up', 'up', 'up'), snapshot('down', 'up', 'up', ['web1']), []],
    [
      'self-drains that leave no realserver take the service down',
      snapshot('up', 'up', 'up'),
      snapshot('down', 'up', 'down', ['web1', 'web2']),
      ['all: up → down, none of its realservers is up'],
    ],
    ['a second failing check is not a change', snapshot('up', 'down', 'up'), snapshot('down', 'down', 'up'), []],
    [
      'a reconfigured check without a result is not a change',
      snapshot('up', 'up', 'down'),
      snapshot('unknown', 'up', 'unknown'),
      [],
    ],
    [
      'the last realserver goes down',
      snapshot('down', 'up', 'up'),
      snapshot('down', 'up', 'down'),
      ['web2: up → down, c is refused', 'all: up → down, none of its realservers is up'],
    ],
    [
      'a realserver recovers',
      snapshot('down', 'down', 'down'),
      snapshot('up', 'up', 'down'),
      ['web1: down → up, its checks pass', 'all: down → up, 1 of its 2 realservers are up'],
    ],
    [
      'a new realserver fails its first check',
      snapshot('unknown', 'unknown', 'up'),
      snapshot('down', 'unknown', 'up'),
      ['web1: null → down, a is refused'],
    ],
  ])('%s', (_name, before, after, changes) => expect(describeChanges(before, after)).toEqual(changes));

  it('keeps the previous status while a reconfigured check has no result', () => {
    const [up, unknown] = [snapshot('up', 'up', 'up'), snapshot('up', 'up', 'unknown')];
    const kept = keepKnownHealth(up, unknown);
    expect(findHealthChanges(kept, snapshot('up', 'up', 'up'))).toEqual([]);
    expect(findHealthChanges(kept, snapshot('up', 'up', 'down')).map(({ from }) => from)).toEqual(['up']);
  });
});

it('reports the loss of a role only if it leaves the service empty', () => {
  const roles = { ...plan, probes: new Map(['b', 'c'].map((key) => [key, { check: { role: true } }])) };
  const take = (b, c) => buildHealthSnapshot(roles, (key) => ({ verdict: { a: 'up', b, c }[key], lastError: 'no' }));
  expect(findHealthChanges(take('up', 'down'), take('down', 'up'))).toEqual([]);
  expect(findHealthChanges(take('up', 'down'), take('down', 'down'))).toEqual([
    { realserver: null, service: 'http', from: 'up', to: 'down', cause: 'no healthy realserver has the role' },
  ]);
});
