/** Plays known overlaps of faults with the default timers, and checks more than the promises. */
import { expect, it } from 'vitest';
import { playStory } from './story.ts';

/** Returns each change of the first VIP as `[second, who has it]`, and the seconds in which it was not served. */
async function play(settings, ...faults) {
  const result = { moves: [], unservedS: [] };
  let before: string | undefined;
  const { broken, text, cluster } = await playStory({ settings, faults }, (cluster) => {
    const [[vip], second] = [cluster.vips.keys(), cluster.time.nowMs / 1_000 - 10];
    const names = cluster.directors.flatMap((own) => (cluster.claims(own, vip) ? own.name : [])).join(' ');
    if (names !== (before ?? names)) result.moves.push([second, names]);
    if (!cluster.isServed(vip)) result.unservedS.push(second);
    before = names;
  });
  expect(broken, text).toBeUndefined();
  return { ...result, holders: result.moves.map(([, names]) => names), log: cluster.lines.join('\n') };
}

const ALL = ['web1', 'web2', 'web3', 'api1'];
const NEW_VRID = { type: 'apply', atS: 0, forS: 120, changesVrid: true, count: 1 };
const cut = (director, atS, forS, traffic = 'everything', direction = 'both') => {
  return { type: 'cut', director, atS, forS, traffic, direction };
};
const refuse = (director, atS, forS, realservers = ALL) => ({ type: 'refusal', director, atS, forS, realservers });
const outage = (atS, forS, realservers = ALL) => ({ type: 'outage', atS, forS, realservers });
const VRRP_KINDS = ['vrrp', 'sync-group'].flatMap((kind) => [true, false].map((failsOpen) => ({ kind, failsOpen })));

it('has one MASTER within seconds when a BACKUP with a new VRID returns from a cut', async () => {
  const { moves, holders, unservedS } = await play({ failsOpen: false }, NEW_VRID, cut(2, 2, 25));
  expect([holders, unservedS]).toEqual([['lb1 lb2', 'lb1'], []]);
  expect(moves[1][0] - 27).toBeLessThanOrEqual(4);
});

it.each([3, 30])('keeps a director BACKUP that boots slowly with the old VRID after %i s', async (forS) => {
  const { holders } = await play({}, NEW_VRID, { type: 'power', director: 1, atS: 2, forS, isSlow: true });
  expect(holders).toEqual(['', 'lb2']);
});

it.each(VRRP_KINDS.flatMap((settings) => [6, 25].map((forS) => [forS, settings])))(
  'leaves the role where it is when the MASTER returns after %i s, with %j',
  async (forS, settings) => {
    const { holders, unservedS } = await play(settings, cut(1, 0, forS));
    expect([holders, unservedS.filter((second) => second > 4)]).toEqual([['lb1 lb2', 'lb2'], []]);
  },
);

it.each(VRRP_KINDS)('lets a returning MASTER preempt only when it can serve, with %j', async (settings) => {
  const { holders, unservedS } = await play({ ...settings, preempts: true }, cut(1, 0, 25), refuse(1, 0, 60));
  expect([holders, unservedS.filter((second) => second > 4)]).toEqual([['lb1 lb2', 'lb2', 'lb1'], []]);
});

it.each([['api1'], ALL])('moves no route when four directors lose %s at different times', async (...realservers) => {
  const { moves, log } = await play({ kind: 'bgp', directors: 4, failsOpen: false }, outage(0, 40, realservers));
  expect([moves, log.match(/api lost quorum/g).length]).toEqual([[], 4]);
});

it('announces without waiting for the resync if the only announcer cannot serve', async () => {
  const boot = { type: 'power', director: 2, atS: 1, forS: 29, isSlow: false };
  const { moves, holders } = await play({ kind: 'bgp', hasLargeTable: true }, boot, refuse(1, 0, 120));
  expect(holders).toEqual(['lb1', 'lb1 lb2', 'lb2', 'lb1 lb2']);
  expect(moves[1][0] - 30).toBeLessThanOrEqual(7);
});

it('keeps a dead site withdrawn when its agents restart', async () => {
  const restarts = [1, 2].map((director) => ({ type: 'restart', director, atS: 10 + 20 * director, forS: 1 }));
  const { moves } = await play({ kind: 'bgp', withdraws: true }, outage(0, 80), ...restarts);
  expect(moves.filter(([second]) => second < 80).at(-1)).toEqual([expect.closeTo(5, -1), '']);
});

it.each([true, false])(
  'moves the role for a failure of the MASTER, and back for the next one (%s)',
  async (failsOpen) => {
    const { holders } = await play({ failsOpen }, refuse(1, 0, 30), refuse(2, 45, 60));
    expect(holders).toEqual(['lb2', 'lb1']);
  },
);

it('moves the role for one service although another one has failed everywhere', async () => {
  const { holders } = await play({}, outage(0, 80, ['api1']), refuse(1, 20, 60, ['web1', 'web2', 'web3']));
  expect(holders).toEqual(['lb2']);
});

it.each([false, true])('moves a sync group whose MASTER has lost only the clients (preempt: %s)', async (preempts) => {
  const { unservedS } = await play({ kind: 'sync-group', preempts }, cut(1, 0, 80, 'eth1'));
  expect(Math.max(...unservedS)).toBeLessThan(25);
});

it.each([false, true])('replaces a MASTER that sends but receives nothing (preempt: %s)', async (preempts) => {
  const { unservedS } = await play({ preempts }, cut(1, 0, 80, 'eth1', 'in'));
  expect(unservedS.filter((second) => second > 25 && second < 50)).toEqual([]);
});
