/** Plays known overlaps of faults with the default timers, and checks more than the promises. */
import { expect, it } from 'vitest';
import { playStory } from './story.ts';

/** Returns each change of the first VIP as `[second, who has it]`, and the seconds in which it was not served. */
async function play(settings, ...faults) {
  const result = { moves: [], unservedS: [] };
  let before: string | undefined;
  const { broken, text, cluster } = await playStory({ settings, faults }, (cluster) => {
    const [[vip], second] = [cluster.vips, cluster.time.nowMs / 1_000 - 10];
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

it.each([2, 3])(
  'ends the hold of an apply when the MASTER dies and the agent of one of %i restarts',
  async (directors) => {
    const off = (director, atS) => ({ type: 'power', director, atS, forS: 90, isSlow: false });
    const restart = { type: 'restart', director: 2, atS: directors === 2 ? 11 : 4, forS: 1 };
    const third = directors === 3 ? [off(3, 2)] : [];
    const { moves } = await play({ directors }, NEW_VRID, ...third, off(1, 10), restart);
    expect(moves).toEqual([
      [10, ''],
      [expect.toSatisfy((second) => second < 33), 'lb2'],
    ]);
  },
);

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

it('takes the clients back after a hand-over whose successor it has never heard', async () => {
  const { holders, unservedS } = await play({}, cut(1, 0, 60, 'VRRP packets', 'in'), {
    type: 'handOver',
    atS: 5,
    forS: 1,
  });
  expect([holders.length, holders[0], unservedS]).toEqual([2, 'lb1 lb2', []]);
});

it('draws the clients from a stopped peer after a cut', async () => {
  const { unservedS } = await play({}, cut(1, 0, 30), { type: 'stop', director: 2, atS: 10, forS: 120 });
  expect(unservedS.filter((second) => second > 50)).toEqual([]);
});

it('replaces a MASTER that receives nothing, although an apply holds the BACKUP', async () => {
  const { unservedS } = await play({}, NEW_VRID, cut(1, 2, 100, 'eth1', 'in'));
  // Its `garp.refresh` draws the clients once a minute, for up to 4 s.
  expect(unservedS.filter((second) => second > 25 && second < 100).length).toBeLessThanOrEqual(8);
});

it.each(['vrrp', 'sync-group'].flatMap((kind) => [true, false].map((preempts) => ({ kind, preempts }))))(
  'replaces a MASTER once if it receives but cannot send, with %j',
  async (settings) => {
    const { moves, unservedS } = await play(settings, cut(1, 0, 100, 'eth1', 'out'));
    const isLate = (second) => second > 44 && second < 100;
    expect([moves.filter(([second]) => isLate(second)), unservedS.filter(isLate)]).toEqual([[], []]);
  },
);

it.each(['vrrp', 'sync-group'].flatMap((kind) => [true, false].map((preempts) => ({ kind, preempts }))))(
  'keeps a third director BACKUP when the MASTER that it hears concedes, with %j',
  async (settings) => {
    const partition = { type: 'partition', director: 1, atS: 10, forS: 30 };
    const filter = cut(1, 0, 80, 'VRRP packets');
    const { holders } = await play({ ...settings, directors: 3, hasClients: false }, filter, partition);
    expect(holders).toEqual(['lb1 lb2', 'lb1']);
  },
);

it('waits before it preempts a MASTER that receives no advertisements again', async () => {
  const edits = [({ vrrp }) => Object.assign(vrrp.public, { prefer: ['lb2', 'lb1'] })];
  const stop = { type: 'power', director: 2, atS: 0, forS: 10, isSlow: false };
  const { holders } = await play(
    { preempts: true, hasClients: false, edits },
    stop,
    cut(1, 5, 80, 'VRRP packets', 'in'),
  );
  expect(holders).toEqual(['lb1', 'lb1 lb2', 'lb1']);
});

it('does not let a preferred BACKUP that receives nothing displace the MASTER', async () => {
  const { holders } = await play(
    { preempts: true, hasFastChecks: true },
    cut(1, 0, 4),
    cut(1, 6, 30, 'everything', 'in'),
  );
  expect(holders).toEqual(['lb1 lb2', 'lb2', 'lb1 lb2', 'lb2', 'lb1']);
});

it('lets a sync group preempt while a service has no quorum on any director', async () => {
  const partition = { type: 'partition', director: 1, atS: 10, forS: 19 };
  const { moves } = await play({ kind: 'sync-group', preempts: true }, outage(0, 70, ['api1']), partition);
  expect(moves.at(-1)).toEqual([expect.toSatisfy((second) => second < 40), 'lb1']);
});

it('settles a contest of two MASTERs beside a third one that hears nothing', async () => {
  const handOver = { type: 'handOver', atS: 13, forS: 1 };
  const release = {
    director: 3,
    atS: 1.5,
    forS: 1,
    describe: () => 'an operator releases the hold of lb3',
    begin({ own }) {
      void own.request('/v1/release');
      return () => {};
    },
  };
  const { holders } = await play(
    { directors: 3, hasFastChecks: true },
    NEW_VRID,
    release,
    cut(1, 2, 70, 'everything', 'in'),
    cut(3, 12.5, 1.5, 'peer sync', 'in'),
    handOver,
  );
  expect(holders.slice(-3)).toEqual(['lb1 lb2 lb3', 'lb1 lb2', 'lb2']);
});

it('keeps a drain and a block when all directors lose power, so that no peer can restore them', async () => {
  const drain = { type: 'drain', atS: 0, forS: 80, realserver: 'web1' };
  const losses = [1, 2].map((director) => ({ type: 'power', director, atS: 5, forS: 10 }));
  const { unservedS } = await play({}, drain, { type: 'block', atS: 0, forS: 80 }, ...losses);
  expect(unservedS.at(-1)).toBeLessThan(30);
});
