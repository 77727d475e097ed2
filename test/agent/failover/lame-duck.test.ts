/** Tests when an old MASTER stops serving, while the new MASTER keeps syncing entries to it. */

import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { LameDuck } from '../../../src/agent/failover/lame-duck.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { createLiveView } from '../view-fixture.ts';

const entry = (clientPort: number, more = {}) => ({
  protocol: 'tcp',
  client: '192.0.2.7',
  clientPort,
  virtual: '10.77.1.100',
  virtualPort: 80,
  ...more,
});

/** Returns the second in which the period ends, or null if it lasts until its limit. */
async function findEnd({ own, packetsUntil = 0, relayUntil = Infinity, top = '' }) {
  const { config } = storedConfig(webTopology({ ports: [80], top }));
  let second = 0;
  const lameDuck = new LameDuck('public', {
    clock: { now: () => second * 1000 },
    listConnections: async () => own(second)?.concat(entry(1_000 + second, { isSynced: true })) ?? null,
    view: createLiveView(() => {
      const masters = ['10.77.1.100'];
      const lastMessage = { atMs: second * 1000, masters, relayedVips: second >= relayUntil ? [] : masters };
      return { peers: { all: [{ lastMessage }] } };
    }),
  });
  for (; second < 600; second++) {
    const destinations = [{ active: 5, inactive: 100, stats: { inPackets: Math.min(second, packetsUntil) } }];
    if (lameDuck.isFinished(config, [{ service: { id: { kind: 'address', address: '10.77.1.100' } }, destinations }]))
      return second;
    await setImmediate();
  }
  return null;
}

it.each([
  ['its own entries', { own: (second) => (second < 120 ? [entry(1)] : []) }, 123],
  [
    'an entry that it got from an earlier MASTER',
    { own: (second) => (second < 300 ? [entry(1, { isSynced: true })] : []) },
    303,
  ],
  ['neither a probe nor a template', { own: () => [entry(0), entry(61_823, { client: '10.77.1.12' })] }, 8],
  ['an entry that one reading has missed', { own: (second) => (second === 11 ? [] : [entry(1)]) }, null],
  ['a table that is too large to read', { own: () => null }, null],
  ['a silent entry until the relay has ended', { own: () => [entry(1)], relayUntil: 200 }, 200],
  ['clients that still send to this director', { own: () => [entry(1)], relayUntil: 0, packetsUntil: 300 }, 380],
  ['every entry without connection sync', { own: () => [], relayUntil: 0, top: 'sync: { enabled: false }' }, null],
])('waits for %s', async (_title, situation, second) => {
  expect(await findEnd(situation)).toBe(second);
});
