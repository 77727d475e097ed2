/** Tests peer sync between directors: holds, override replication and rejected messages. */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { hasRelayEnded } from '../../../src/agent/peer-sync/peer-state.ts';
import { signDatagram } from '../../../src/agent/runtime/signatures.ts';
import { decodePeerMessage, encodePeerMessage } from '../../../src/agent/wire/peer-message.ts';
import { parseAddress } from '../../../src/model/address.ts';
import { messagesOf } from '../../finding-messages.ts';
import { ADDRESSES, type Director, Directors, KEY } from './directors-fixture.ts';

let directors: Directors;
beforeEach(() => {
  directors = new Directors();
});
afterEach(() => directors.end());

const [LB1, LB2] = [parseAddress(ADDRESSES['lb1'] ?? '')!, parseAddress(ADDRESSES['lb2'] ?? '')!];
const OUTDATED_REASON =
  'configuration generation 8 (lb1 already runs that generation, but this director runs generation 7)';
const [WAITS_1, WAITS_2] = ['a peer sync message from lb2', 'a peer sync message from lb1'];

function pair(first: object = {}, second: object = {}): [Director, Director] {
  return [directors.add('lb1', first), directors.add('lb2', second)];
}

function startPair(first: object = {}, second: object = {}): [Director, Director] {
  const both = pair(first, second);
  for (const { peerSync } of both) peerSync.start();
  directors.clock.advance(100);
  return both;
}

const getPeer = ({ peerSync }: Director) => peerSync.peers((ms) => ms)[0];

it('learns whether the new MASTER still relays connections', () => {
  const [lb1, lb2] = startPair();
  const hasEnded = (masters: string[], relayedVips: string[]) => {
    Object.assign(lb2, { masters, relayedVips });
    directors.clock.advance(1_100);
    return hasRelayEnded(['10.77.1.100'], lb1.peerSync.view.all, directors.clock.now());
  };
  expect(hasEnded([], [])).toBe(false);
  expect(hasEnded(['10.77.1.100'], ['10.77.1.100'])).toBe(false);
  expect(hasEnded(['10.77.1.100'], [])).toBe(true);
  // An older release does not report its relays.
  expect(hasEnded(['10.77.1.100'], undefined)).toBe(false);
});

it('learns whether a peer is busy, and remembers that if the peer dies', () => {
  const [lb1, lb2] = startPair();
  const report = (isBusy) => {
    lb2.isBusy = isBusy;
    directors.clock.advance(1_100);
    return lb1.peerSync.isAnyPeerBusy;
  };
  expect([report(false), report(true), report(false), report(true)]).toEqual([false, true, false, true]);
  lb2.peerSync.stop();
  directors.clock.advance(60_000);
  expect([lb1.peerSync.isAnyPeerBusy, lb2.peerSync.isAnyPeerBusy]).toEqual([true, false]);
});

describe('a starting director', () => {
  it('waits up to two seconds for a peer message', () => {
    const [lb1] = pair();
    lb1.peerSync.start();
    directors.clock.advance(1_999);
    expect(lb1.held).toEqual([WAITS_1]);
    directors.clock.advance(1);
    expect(lb1.held).toEqual([]);
  });

  it('stops waiting at the first message, which a running peer sends immediately', () => {
    const [lb1, lb2] = pair();
    lb1.peerSync.start();
    directors.clock.advance(10_300);
    lb2.peerSync.start();
    expect(lb2.held).toEqual([]);
    expect(getPeer(lb2)).toMatchObject({ director: 'lb1', generation: 1, agrees: true });
  });

  it('receives the drains before it stops waiting', () => {
    const [lb1, lb2] = pair();
    lb1.peerSync.start();
    lb1.drain('web1');
    directors.clock.advance(10_300);
    lb2.peerSync.start();
    expect(lb2.held).toEqual([WAITS_2]);
    directors.clock.advance(100);
    expect([lb2.held, lb2.drained]).toEqual([[], ['web1']]);
  });

  it('does not wait if it has no peers or no key', () => {
    const lb1 = directors.add('lb1', {}, null);
    lb1.peerSync.start();
    expect(lb1.held).toEqual([]);
    expect(messagesOf(lb1.peerSync.alarms())).toEqual([
      expect.stringMatching(/the key file .*exchange\.key is missing; run `lvsctl apply` to create it$/),
    ]);
    lb1.peerSync.configure(null);
    expect(messagesOf(lb1.peerSync.alarms())).toEqual([]);
  });
});

describe('a director with an older configuration', () => {
  it('is held until it has the newer one', () => {
    const [lb1, lb2] = startPair({ generation: 8 }, { generation: 7 });
    expect([lb1.held, lb2.held]).toEqual([[], [OUTDATED_REASON]]);
    expect(messagesOf(lb1.peerSync.alarms())).toEqual([
      'lb2 has configuration generation 7, but this director has 8; run `lvsctl apply`',
    ]);
    expect(lb2.holds).toEqual([{ instance: null, reason: OUTDATED_REASON, untilMs: null, endsAlone: true }]);
    lb2.configure({ self: 'lb2', generation: 8 });
    expect([lb2.held, lb2.peerSync.view.outdated]).toEqual([[], null]);
    expect(messagesOf(lb1.peerSync.alarms())).toEqual([]);
  });

  it('stays held for an instance while a peer reports being its MASTER, even without advertisements', () => {
    const [lb1, lb2] = startPair({ generation: 8 }, { generation: 7 });
    lb1.masters = ['10.77.1.100'];
    directors.clock.advance(1_000);
    const holds = () => lb2.holds.map(({ instance, endsAlone }) => `${instance} ${endsAlone}`);
    expect(holds()).toEqual(['null true', 'public false']);
    expect(lb2.holds[1]?.untilMs).toBe(directors.clock.now() + 15_000);
    directors.datagrams.cut.add(LB1);
    directors.clock.advance(11_000);
    expect(holds()).toEqual(['null true']);
    directors.datagrams.cut.clear();
    lb1.masters = ['10.77.1.101'];
    directors.clock.advance(1_000);
    expect(holds()).toEqual(['null true']);
  });

  it('is held as soon as a peer gets a newer one, and stays held if that peer goes silent', () => {
    const [lb1, lb2] = startPair({ generation: 7 }, { generation: 7 });
    lb1.configure({ self: 'lb1', generation: 8 });
    expect(lb2.held).toEqual([OUTDATED_REASON]);
    directors.datagrams.cut.add(LB1);
    directors.clock.advance(60_000);
    expect(lb2.held).toEqual([OUTDATED_REASON]);
  });

  it('is released when the peer rolls back', () => {
    const [lb1, lb2] = startPair({ generation: 8 }, { generation: 7 });
    lb1.configure({ self: 'lb1', generation: 7 });
    expect(lb2.held).toEqual([]);
  });

  it('can be released by an operator until an even newer generation appears', () => {
    const [lb1, lb2] = startPair({ generation: 8 }, { generation: 7 });
    expect(lb2.peerSync.releaseOutdatedHold()).toBe(true);
    directors.clock.advance(10_000);
    expect([lb2.held, lb2.peerSync.releaseOutdatedHold()]).toEqual([[], false]);
    lb1.configure({ self: 'lb1', generation: 9 });
    expect(lb2.held).toEqual([
      'configuration generation 9 (lb1 already runs that generation, but this director runs generation 7)',
    ]);
  });

  it('raises an alarm if the generation is equal but the content differs', () => {
    const [lb1] = startPair({ hash: 'one' }, { hash: 'other' });
    expect(messagesOf(lb1.peerSync.alarms())).toEqual([
      'lb2 has a different configuration with the same generation 1; run `lvsctl apply`',
    ]);
    expect(getPeer(lb1)?.agrees).toBe(false);
  });
});

describe('drains', () => {
  it('and their removals are replicated immediately', () => {
    const [lb1, lb2] = startPair();
    lb1.drain('web1');
    lb2.drain('web2');
    directors.clock.advance(500);
    expect([lb1.drained, lb2.drained]).toEqual(Array(2).fill(['web1', 'web2']));
    lb2.undrain('web1');
    directors.clock.advance(500);
    expect([lb1.drained, lb2.drained]).toEqual(Array(2).fill(['web2']));
    expect([getPeer(lb1)?.agrees, getPeer(lb2)?.agrees]).toEqual([true, true]);
  });

  it('that changed while a director was unreachable are synchronised when it returns', () => {
    const [lb1, lb2] = startPair();
    lb1.drain('web1');
    directors.clock.advance(500);
    directors.datagrams.cut.add(LB2);
    lb1.undrain('web1');
    lb1.drain('web2');
    directors.clock.advance(600_000);
    expect(lb2.drained).toEqual(['web1']);
    directors.datagrams.cut.delete(LB2);
    directors.clock.advance(1_500);
    expect([lb1.drained, lb2.drained]).toEqual(Array(2).fill(['web2']));
  });

  it('are not sent to a peer that already has them', () => {
    const [lb1] = startPair();
    lb1.drain('web1');
    directors.clock.advance(5_000);
    directors.datagrams.sent.length = 0;
    directors.clock.advance(10_000);
    const entries = directors.datagrams.sent.map(
      ({ bytes }) => decodePeerMessage(bytes.subarray(0, -32)).entries.length,
    );
    expect(entries.length).toBeGreaterThanOrEqual(20);
    expect(Math.max(...entries)).toBe(0);
  });

  it('for 1,000 realservers are sent in small datagrams', () => {
    const [lb1, lb2] = startPair();
    const names = Array.from({ length: 1_000 }, (_, index) => `web${index}`);
    const whole = { service: null, weight: 0, owner: 'ann@ops', reason: 'x'.repeat(40), since: 1, until: null };
    lb1.store.add(names.map((realserver) => ({ realserver, ...whole })));
    directors.clock.advance(5_000);
    expect(lb2.store.all).toHaveLength(1_000);
    expect(getPeer(lb1)?.agrees).toBe(true);
    expect(Math.max(...directors.datagrams.sent.map(({ bytes }) => bytes.length))).toBeLessThan(1_300);
  });
});

describe('a silent director', () => {
  it('raises an alarm after ten seconds and is logged once', () => {
    const [lb1] = startPair();
    directors.datagrams.cut.add(LB2);
    directors.clock.advance(9_000);
    expect(messagesOf(lb1.peerSync.alarms())).toEqual([]);
    directors.clock.advance(5_000);
    expect(messagesOf(lb1.peerSync.alarms())).toEqual([
      expect.stringMatching(/^lb2 was not heard from for 1[34] s; check its lvs-agent and that UDP port 8112 is open$/),
    ]);
    expect(getPeer(lb1)?.agrees).toBe(false);
    directors.datagrams.cut.delete(LB2);
    directors.clock.advance(2_000);
    expect(messagesOf(lb1.peerSync.alarms())).toEqual([]);
    expect(lb1.lines.filter((line) => /code=agent\.peer_(lost|recovered)/.test(line))).toHaveLength(2);
  });
});

describe('message validation', () => {
  const last = (from: string) => {
    const found = directors.datagrams.sent.findLast((sentDatagram) => sentDatagram.from === from);
    if (found === undefined) throw new Error(`${from} has sent nothing`);
    return found;
  };

  it('rejects a message signed with another key', () => {
    const lb1 = directors.add('lb1', { generation: 7 });
    directors.add('lb2', { generation: 8 }, new Uint8Array(32).fill(8)).peerSync.start();
    lb1.peerSync.start();
    directors.clock.advance(12_000);
    expect([lb1.held, getPeer(lb1)?.heardAt]).toEqual([[], null]);
    expect(messagesOf(lb1.peerSync.alarms())[0]).toMatch(
      /^ignoring peer sync messages from lb2: it signs with a different key/,
    );
    expect(lb1.lines.filter((line) => line.includes('code=agent.peer_rejected'))).toHaveLength(1);
  });

  it.each([
    [90_000, 'ignoring peer sync messages from lb2: its clock is 90 s ahead; synchronise the clocks with NTP'],
    [-90_000, 'ignoring peer sync messages from lb2: its clock is 90 s behind; synchronise the clocks with NTP'],
  ])('rejects a peer whose clock is off by %d ms', (wallMs, alarm) => {
    const lb1 = directors.add('lb1');
    directors.add('lb2', {}, KEY, wallMs).peerSync.start();
    lb1.peerSync.start();
    directors.clock.advance(3_000);
    expect([lb1.held, messagesOf(lb1.peerSync.alarms()), getPeer(lb1)?.heardAt]).toEqual([[], [alarm], null]);
  });

  it.each([7_200_000, -7_200_000])(
    'accepts only the newer generation of a peer whose clock is off by %d ms',
    (wallMs) => {
      const [lb1, lb2] = [
        directors.add('lb1', { generation: 8 }, KEY, wallMs),
        directors.add('lb2', { generation: 7 }),
      ];
      lb1.masters = ['10.77.1.100'];
      for (const { peerSync } of [lb1, lb2]) peerSync.start();
      lb1.drain('web1');
      directors.clock.advance(30_000);
      expect([lb2.held, lb2.holds.length, lb2.drained]).toEqual([[OUTDATED_REASON], 2, []]);
      expect(messagesOf(lb2.peerSync.alarms())).toEqual([expect.stringContaining('its clock is 7200 s')]);
      lb1.configure({ self: 'lb1', generation: 7 });
      directors.clock.advance(1_000);
      expect(lb2.held).toEqual([]);
    },
  );

  it('rejects replayed messages from the current and from a previous process', () => {
    const [lb1, lb2] = startPair({}, { generation: 8 });
    const old = last(LB2);
    lb2.configure({ self: 'lb2', generation: 1 });
    directors.clock.advance(1_000);
    directors.datagrams.deliver(old.bytes, LB2, LB1);
    expect(lb1.held).toEqual([]);
    lb2.peerSync.stop();
    directors.clock.advance(1_000);
    directors.add('lb2').peerSync.start();
    directors.datagrams.deliver(old.bytes, LB2, LB1);
    expect([lb1.held, getPeer(lb1)?.generation]).toEqual([[], 1]);
  });

  it.each<[string, object]>([
    ['another cluster', { cluster: 'other' }],
    ['the name of another director', { director: 'lb3' }],
  ])('rejects a message with %s', (_what, change) => {
    const [lb1] = startPair();
    const message = { ...decodePeerMessage(last(LB2).bytes.subarray(0, -32)), counter: 99, generation: 99, ...change };
    directors.datagrams.deliver(signDatagram(encodePeerMessage(message), KEY), LB2, LB1);
    expect(lb1.held).toEqual([]);
    expect(getPeer(lb1)?.generation).toBe(1);
  });

  it('rejects a flipped bit, a truncated datagram, garbage, an invalid weight and an unknown sender', () => {
    const [lb1] = startPair();
    const { bytes } = last(LB2);
    const inside = decodePeerMessage(bytes.subarray(0, -32));
    for (let bit = 0; bit < bytes.length * 8; bit += 7) {
      const changed = Uint8Array.from(bytes);
      changed[bit >> 3] = (changed[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      directors.datagrams.deliver(changed, LB2, LB1);
    }
    const entry = {
      realserver: 'web1',
      service: null,
      weight: 2 ** 32 - 1,
      owner: '',
      reason: null,
      since: 9,
      until: null,
    };
    const heavy = encodePeerMessage({ ...inside, counter: 99, entries: [entry] });
    const foreign = encodePeerMessage({ ...inside, counter: 100, generation: 99 });
    for (const uint8Array of [
      bytes.subarray(0, 50),
      new Uint8Array(),
      new Uint8Array(20_000),
      signDatagram(heavy, KEY),
    ]) {
      directors.datagrams.deliver(uint8Array, LB2, LB1);
    }
    directors.datagrams.deliver(signDatagram(foreign, KEY), parseAddress('10.77.1.13')!, LB1);
    directors.clock.advance(100);
    expect([lb1.held, lb1.drained, messagesOf(lb1.peerSync.alarms()), getPeer(lb1)?.agrees]).toEqual([
      [],
      [],
      [],
      true,
    ]);
  });

  it('accepts a peer that restarts with an earlier start time at once, but no replay from its previous process', () => {
    const [lb1, lb2] = startPair();
    const old = last(LB2);
    lb2.peerSync.stop();
    directors.add('lb2', { generation: 8 }, KEY, -30_000).peerSync.start();
    expect(getPeer(lb1)?.generation).toBe(8);
    directors.datagrams.deliver(old.bytes, LB2, LB1);
    expect(getPeer(lb1)?.generation).toBe(8);
  });
});

describe('a new key', () => {
  const OTHER = new Uint8Array(32).fill(9);

  it('can be installed one director at a time without losing contact', () => {
    const [lb1, lb2] = startPair();
    lb1.giveKey(OTHER);
    directors.clock.advance(60_000);
    expect([messagesOf(lb1.peerSync.alarms()), messagesOf(lb2.peerSync.alarms())]).toEqual([[], []]);
    lb2.takeKey();
    directors.clock.advance(15_000);
    expect(lb2.peerSync.readFingerprints().key).toBe(null);
    lb2.giveKey(OTHER);
    directors.clock.advance(3_700_000);
    expect([getPeer(lb1)?.agrees, getPeer(lb2)?.agrees]).toEqual([true, true]);
    expect(lb2.peerSync.readFingerprints().key).toBe(lb1.peerSync.readFingerprints().key);
  });
});

describe('a local address that does not exist yet', () => {
  it('raises an alarm, and is bound once it exists', async () => {
    directors.datagrams.missing.add(LB1);
    const [lb1] = startPair();
    await Promise.resolve();
    directors.clock.advance(1_000);
    await Promise.resolve();
    expect(messagesOf(lb1.peerSync.alarms())).toEqual([
      `cannot sync with the other directors: bind EADDRNOTAVAIL ${LB1}`,
    ]);
    directors.datagrams.missing.clear();
    directors.clock.advance(2_000);
    await Promise.resolve();
    directors.clock.advance(1_000);
    expect([messagesOf(lb1.peerSync.alarms()), getPeer(lb1)?.agrees]).toEqual([[], true]);
  });
});

describe('the hash of the configuration', () => {
  const listHashesFrom = (from: string) =>
    directors.datagrams.sent
      .filter((datagram) => datagram.from === from)
      .map(({ bytes }) => decodePeerMessage(bytes.subarray(0, -32)).hash);

  it('is never readable between two current agents, which agree as soon as both have the configuration', () => {
    const [lb1, lb2] = startPair();
    lb1.configure({ self: 'lb1', generation: 2, hash: 'hash-2' });
    expect(getPeer(lb2)?.agrees).toBe(false);
    lb2.configure({ self: 'lb2', generation: 2, hash: 'hash-2' });
    expect([getPeer(lb1)?.agrees, getPeer(lb2)?.agrees, messagesOf(lb2.peerSync.alarms())]).toEqual([true, true, []]);
    expect(directors.datagrams.sent.filter(({ bytes }) => Buffer.from(bytes).includes('hash-'))).toEqual([]);
  });

  it('is sent in plain to an agent of release 0.1.0', () => {
    const [lb1, lb2] = startPair();
    lb2.peerSync.stop();
    const { bytes } = directors.datagrams.sent.findLast(({ from }) => from === LB2)!;
    const { acceptsKeyedHashes: _, ...last } = decodePeerMessage(bytes.subarray(0, -32));
    const old = encodePeerMessage({ ...last, hash: 'hash-1', startedAt: last.startedAt + 1 });
    directors.datagrams.deliver(signDatagram(old, KEY), LB2, LB1);
    expect(listHashesFrom(LB1).at(-1)).toBe('hash-1');
    expect(getPeer(lb1)?.agrees).toBe(true);
  });
});
