/** Tests how blocks travel between directors, and how they end. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { mergeBlocks, REMOVED } from '../../../src/agent/blocks/block-set.ts';
import { signDatagram } from '../../../src/agent/runtime/signatures.ts';
import { decodePeerMessage, encodePeerMessage, type PeerSyncMessage } from '../../../src/agent/wire/peer-message.ts';
import { parseAddress } from '../../../src/model/address.ts';
import { parseClientNetwork } from '../../../src/model/config/client-network.ts';
import { ADDRESSES, type Director, Directors, KEY } from '../peer-sync/directors-fixture.ts';

const [LB1, LB2] = [parseAddress(ADDRESSES['lb1'] ?? '')!, parseAddress(ADDRESSES['lb2'] ?? '')!];
const [ONE, TWO] = ['203.0.113.1', '203.0.113.2'];
const HMAC_BYTES = 32;

let directors: Directors;
beforeEach(() => {
  directors = new Directors();
});
afterEach(() => directors.end());

const parse = (texts: readonly string[]) => texts.map((text) => parseClientNetwork(text)!);
const block = ({ blocks }: Director, texts: readonly string[], until: number | null = null) =>
  blocks.add({ networks: parse(texts), owner: 'ann', reason: 'scraper', until, isForced: false });
const unblock = ({ blocks }: Director, ...texts: string[]) => blocks.remove(parse(texts), 'bob');
const agrees = ({ peerSync }: Director) => peerSync.peers((ms) => ms)[0]?.agrees;

async function advance(ms: number): Promise<void> {
  directors.clock.advance(ms);
  for (const { blocks } of directors.all) blocks.tick();
  await new Promise(setImmediate);
}

async function startPair(clockAheadMs = 0): Promise<[Director, Director]> {
  const both = [directors.add('lb1', {}, KEY, clockAheadMs), directors.add('lb2')] as const;
  for (const { peerSync } of both) peerSync.start();
  await advance(100);
  return [...both];
}

it('a starting director waits until the blocks of its peer are in its kernel', async () => {
  const [lb1, lb2] = [directors.add('lb1'), directors.add('lb2')];
  lb1.peerSync.start();
  await block(lb1, [ONE]);
  await advance(10_300);
  const firewall = Promise.withResolvers<void>();
  lb2.firewall.blockDelay = firewall.promise;
  lb2.peerSync.start();
  expect(lb2.held).toEqual(['a peer sync message from lb1']);
  await advance(100);
  expect([lb2.held, lb2.blocks.state.inSync]).toEqual([['the firewall rules for blocked clients'], false]);
  firewall.resolve();
  await advance(0);
  expect([lb2.held, lb2.firewall.blocked, agrees(lb1)]).toEqual([[], [ONE], true]);
  expect(lb2.lines.join('')).toContain(`${ONE} is blocked (ann: scraper), synced from lb1`);
});

it('a director that was away learns of an unblock, even of a block that only it had', async () => {
  const [lb1, lb2] = await startPair();
  await block(lb1, [ONE]);
  await advance(100);
  directors.datagrams.cut.add(LB2);
  await block(lb2, [TWO]);
  await advance(20_000);
  expect(await unblock(lb1, ONE, TWO)).toBe(1);
  directors.datagrams.cut.clear();
  await advance(2_000);
  expect([lb1.firewall.blocked, lb2.firewall.blocked, agrees(lb1)]).toEqual([[], [], true]);
});

it('each director removes the connections of a new block once, after all have had time to install it', async () => {
  const [lb1, lb2] = await startPair();
  await advance(5_000);
  await block(lb1, [ONE]);
  await advance(100);
  expect([lb1.closed.sweeps, lb2.closed.sweeps]).toEqual([[], []]);
  await advance(2_000);
  await advance(5_000);
  expect([lb1.closed.sweeps, lb2.closed.sweeps]).toEqual([[[ONE]], [[ONE]]]);
});

it('an unblock wins over a block from a director whose clock is ahead', async () => {
  const [lb1, lb2] = await startPair(20_000);
  await block(lb1, [ONE]);
  await advance(1_000);
  await unblock(lb2, ONE);
  await advance(1_000);
  expect([lb1.firewall.blocked, lb2.firewall.blocked]).toEqual([[], []]);
});

it('a block expires on each director, and the longer block that it replaced does not return', async () => {
  const [lb1, lb2] = await startPair();
  await block(lb1, [ONE]);
  await advance(100);
  directors.datagrams.cut.add(LB2);
  await block(lb1, [ONE], directors.clock.wall() + 5_000);
  await advance(4_999);
  expect(lb1.firewall.blocked).toEqual([ONE]);
  await advance(1);
  expect(lb1.firewall.blocked).toEqual([]);
  expect(lb1.lines.join('')).toContain('code=override.block_expired');
  directors.datagrams.cut.clear();
  await advance(2_000);
  expect([lb1.firewall.blocked, lb2.firewall.blocked]).toEqual([[], []]);
});

it('the longest list arrives in datagrams that need no fragments, and is logged in a few events', async () => {
  const [lb1, lb2] = await startPair();
  await block(
    lb1,
    Array.from({ length: 1_000 }, (_, index) => `203.0.${index >> 8}.${index & 255}`),
  );
  await expect(block(lb1, ['198.51.100.1'])).rejects.toMatchObject({ code: 'too_many_blocks' });
  await advance(1_900);
  expect([lb2.firewall.blocked.length, agrees(lb1)]).toEqual([1_000, true]);
  expect(Math.max(...directors.datagrams.sent.map(({ bytes }) => bytes.length))).toBeLessThan(1_400);
  expect(lb2.lines.length).toBeLessThan(10);
});

/** Makes lb1 receive a changed copy of the last message of lb2. */
function resend(change: (message: PeerSyncMessage) => PeerSyncMessage): void {
  const last = directors.datagrams.sent.findLast(({ from }) => from === LB2)!;
  const message = decodePeerMessage(last.bytes.slice(0, -HMAC_BYTES));
  directors.datagrams.cut.add(LB2);
  directors.datagrams.deliver(signDatagram(encodePeerMessage(change({ ...message, counter: 1_000 })), KEY), LB2, LB1);
}

it('a peer that knows nothing of blocks still agrees, and is not sent the list', async () => {
  const [lb1] = await startPair();
  resend(({ blockDigest: _, ...message }) => message);
  await block(lb1, [ONE]);
  await advance(2_000);
  expect(agrees(lb1)).toBe(true);
  expect(directors.datagrams.sent.filter(({ bytes }) => Buffer.from(bytes).includes(ONE))).toEqual([]);
});

it('an invalid block from a peer never reaches the firewall', async () => {
  const [lb1] = await startPair();
  const record = (network: string) => JSON.stringify({ network, owner: 'ann', reason: null, since: 1, until: null });
  resend((message) => ({ ...message, blocks: ['{', record('203.0.113.0/33'), record('web1'), record(TWO)] }));
  await advance(100);
  expect(lb1.firewall.blocked).toEqual([TWO]);
});

it('the records of ended blocks are limited in number and age, and removals are kept first', () => {
  const nowMs = 100 * 86_400_000;
  const record = (network: string, since: number, until: number | null) => ({
    network,
    owner: '',
    reason: null,
    since,
    until,
  });
  const expired = Array.from({ length: 2_500 }, (_, index) => record(`expired ${index}`, nowMs - 10, nowMs - 5));
  const others = [
    record('old block', 1, null),
    record('old removal', 1, REMOVED),
    record('removal', nowMs - 99, REMOVED),
  ];
  const kept = mergeBlocks([...expired, ...others], nowMs).map(({ network }) => network);
  expect([kept.length, kept.slice(-2)]).toEqual([2_001, ['removal', 'old block']]);
});
