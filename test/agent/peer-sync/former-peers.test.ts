/** Tests a director that boots with its old configuration after it was removed from the topology. */

import { afterEach, beforeEach, expect, it } from 'vitest';
import { messagesOf } from '../../finding-messages.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { Directors } from './directors-fixture.ts';

const withoutLb2 = webTopology({ ports: [1, 2] })
  .replace(/ {2}lb2: .*\n/, '')
  .replace('[lb1, lb2]', '[lb1]');

let directors: Directors;
beforeEach(() => {
  directors = new Directors();
});
afterEach(() => directors.end());

function startBoth(lb2Generation: number, key?: Uint8Array) {
  const lb1 = directors.add('lb1', storedConfig(withoutLb2, { generation: 8 }));
  lb1.masters = ['10.77.1.100'];
  lb1.peerSync.start();
  const lb2 = directors.add('lb2', { generation: lb2Generation }, key);
  lb2.peerSync.start();
  directors.clock.advance(30_000);
  return { lb1, lb2 };
}

it('is put into FAULT by the remaining MASTER, which raises an alarm', () => {
  const { lb1, lb2 } = startBoth(7);
  expect(lb2.holds).toMatchObject([
    { instance: null, untilMs: null, endsAlone: false },
    { instance: 'public', isFault: true, reason: 'this director was removed from the configuration that lb1 runs' },
  ]);
  expect(messagesOf(lb1.peerSync.alarms())).toEqual([
    expect.stringMatching(/^lb2 \(10.77.1.12\) was removed from the topology/),
  ]);
  lb2.peerSync.stop();
  directors.clock.advance(11_000);
  expect(messagesOf(lb1.peerSync.alarms())).toEqual([]);
});

it('stays held while the remaining director is down, until it gets a newer configuration', () => {
  const { lb1, lb2 } = startBoth(7);
  lb1.peerSync.stop();
  directors.clock.advance(60_000);
  expect(lb2.holds).toMatchObject([{ instance: null, endsAlone: false }]);
  lb2.configure({ self: 'lb2', generation: 9 });
  expect(lb2.holds).toEqual([]);
});

it('is not told to give up a VIP that no other director serves', () => {
  const { lb1, lb2 } = startBoth(7);
  lb1.masters = [];
  directors.clock.advance(2_000);
  expect(lb2.holds.map(({ isFault }) => isFault)).toEqual([undefined]);
});

it.each([
  ['is joining with a newer configuration', 9, undefined],
  ['has another key', 7, new Uint8Array(32).fill(8)],
])('gets no reply if it %s', (_what, generation, key) => {
  const { lb1 } = startBoth(generation, key);
  expect(directors.datagrams.sent.filter(({ from }) => from === '10.77.1.11')).toEqual([]);
  expect(messagesOf(lb1.peerSync.alarms())).toEqual([]);
});
