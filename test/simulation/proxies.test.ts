/** Plays the faults of a program on the directors, whose trackers have `on_fail: hand_over` or belong to an announcement. */
import { describe, expect, it } from 'vitest';
import { playStory } from './story.ts';

/** Returns each change of the first VIP as `[second, who has it]`. */
async function play(settings, ...faults) {
  const moves = [];
  let before: string | undefined;
  const story = { settings: { hasProxy: true, hasServices: false, ...settings }, faults };
  const { broken, text } = await playStory(story, (cluster) => {
    const [vip] = cluster.vips;
    const names = cluster.directors.flatMap((own) => (cluster.claims(own, vip) ? own.name : [])).join(' ');
    if (names !== (before ?? names)) moves.push([cluster.time.nowMs / 1_000 - 10, names]);
    before = names;
  });
  expect(broken, text).toBeUndefined();
  return moves;
}

const fail = (director, atS, forS, state = 'dead') => ({ type: 'proxy', director, atS, forS, state });
const failAll = (atS, forS, state = 'dead') => ({ type: 'proxies', atS, forS, state });
const within = (atS, seconds) => expect.toSatisfy((second) => second >= atS && second <= atS + seconds);

describe('with on_fail: hand_over', () => {
  it.each(['dead', 'frozen'])('leaves a MASTER whose proxy is %s, and does not come back', async (state) => {
    expect(await play({}, fail(1, 0, 30, state))).toEqual([[within(0, 8), 'lb2']]);
  });

  it.each([false, true])('keeps the VIP when all proxies fail and recover (preempt: %s)', async (preempts) => {
    expect(await play({ preempts, directors: 3 }, failAll(0, 30), failAll(40, 30, 'frozen'))).toEqual([]);
  });

  it('moves the VIP to the first director that recovers', async () => {
    expect(await play({}, fail(1, 0, 60), fail(2, 0, 20))).toEqual([[within(20, 6), 'lb2']]);
  });

  it('does not let a sick director preempt another sick one', async () => {
    const away = { type: 'power', director: 1, atS: 2, forS: 20 };
    const moves = await play({ preempts: true }, away, fail(1, 10, 70), fail(2, 15, 30));
    expect(moves.slice(1)).toEqual([
      [within(2, 5), 'lb2'],
      [within(80, 8), 'lb1'],
    ]);
  });

  it.each([fail(1, 10, 40), { type: 'power', director: 1, atS: 10, forS: 40 }])(
    'gives the VIP to the healthy one of three directors after a $type fault',
    async (fault) => {
      const moves = await play({ directors: 3 }, fail(2, 0, 50), fault);
      expect(moves.filter(([, names]) => names !== '')).toEqual([[within(10, 8), 'lb3']]);
    },
  );

  it('gives the VIP to a sick director if it is the last one', async () => {
    const moves = await play({}, fail(2, 0, 60), { type: 'power', director: 1, atS: 10, forS: 70 });
    expect(moves.at(-1)).toEqual([within(10, 8), 'lb2']);
  });

  it.each([true, false])('does not back off while the MASTER alone is sick (services: %s)', async (hasServices) => {
    const turns = [0, 15, 30, 45, 60, 75];
    const moves = await play({ hasServices }, ...turns.map((atS, turn) => fail(1 + (turn % 2), atS, 12)));
    expect(moves).toEqual(turns.map((atS, turn) => [within(atS, 8), turn % 2 === 0 ? 'lb2' : 'lb1']));
  });
});

describe('with trackers of an announcement', () => {
  it('withdraws a sick director, also across a restart of its agent', async () => {
    const moves = await play({ kind: 'bgp' }, fail(1, 0, 40), { type: 'restart', director: 1, atS: 20, forS: 1 });
    expect(moves).toEqual([
      [within(0, 6), 'lb2'],
      [within(40, 3), 'lb1 lb2'],
    ]);
  });

  it('keeps the last director by default', async () => {
    const moves = await play({ kind: 'bgp' }, fail(1, 0, 60), fail(2, 20, 20));
    expect(moves.map(([, names]) => names)).toEqual(['lb2', 'lb1 lb2']);
  });

  it('withdraws the last director too with on_quorum_loss: withdraw', async () => {
    const moves = await play({ kind: 'bgp', withdraws: true }, fail(1, 2, 60), fail(2, 20, 20));
    expect(moves.map(([, names]) => names)).toEqual(['lb2', '', 'lb2', 'lb1 lb2']);
  });
});

describe('a faulty port', () => {
  const cut = (director, direction, traffic = 'eth1') => ({
    type: 'cut',
    director,
    atS: 0,
    forS: 60,
    traffic,
    direction,
  });
  const REPLACED = [
    [within(0, 20), 'lb1 lb2'],
    [within(60, 2), 'lb2'],
  ];

  it.each(['in', 'both'])('of the MASTER (%s) moves the VIP once', async (direction) => {
    expect(await play({}, cut(1, direction))).toEqual(REPLACED);
  });

  it('of the MASTER does not undo a hand-over', async () => {
    expect(await play({}, cut(1, 'in'), { type: 'handOver', atS: 0, forS: 1 })).toEqual(REPLACED);
  });

  it.each([{ preempts: true }, { kind: 'sync-group' }, { directors: 3 }])('is noticed with %j', async (settings) => {
    expect((await play(settings, cut(1, 'in')))[0]).toEqual([within(0, 25), expect.stringContaining('lb2')]);
  });

  it.each([false, true])('of the BACKUP that sends nothing moves no VIP (preempt: %s)', async (preempts) => {
    expect(await play({ preempts }, cut(2, 'out'))).toEqual([]);
  });
});
