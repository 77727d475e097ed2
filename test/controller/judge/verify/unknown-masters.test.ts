import { expect, it } from 'vitest';
import { findUnknownMasters } from '../../../../src/controller/judge/verify/unknown-masters.ts';
import { instanceState } from '../../host/facts/agent-state-fixture.ts';

const VIP = '10.77.1.100';
const NOW = 100_000;
const verify = (more) => {
  const instance = instanceState({ state: 'MASTER', since: 0, vips: [VIP], advertIntervalMs: 1_000, ...more });
  return findUnknownMasters('public', { director: 'lb1', at: NOW, instance });
};
const removed = {
  source: '10.77.1.12',
  isKnown: false,
  version: 3,
  priority: 100,
  addresses: [VIP],
  since: 0,
  at: NOW,
};

it('fails if a router outside the topology is MASTER for our VIP too', () => {
  expect(verify({ strangers: [removed] })).toMatchObject([
    { severity: 'failure', message: 'public has 2 MASTERs: lb1 and 10.77.1.12, which is not in the topology' },
  ]);
});

it.each([
  ['has other addresses', { addresses: ['10.77.1.161'] }],
  ['has resigned', { priority: 0 }],
  ['has stopped advertising', { at: NOW - 6_000 }],
])('passes if that router %s', (_what, change) => {
  expect(verify({ strangers: [{ ...removed, ...change }] })).toEqual([]);
});
