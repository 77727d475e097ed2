import { expect, it } from 'vitest';
import { withdrawDirector } from '../../../../src/controller/steps/take-out/withdraw-director.ts';
import { buildState, buildViews, WITHDRAWN } from './announcer-fixture.ts';

/** lb1 gets packets until `stopMs`, and lb2 gets them afterwards unless they are lost. */
async function withdraw({ stopMs = 2_000, isLost = false, after = {}, writeError = null, rate = 20, ...options } = {}) {
  let nowMs = 0;
  const posts = [];
  const agent = {
    name: 'lb1',
    post: async (path) => void posts.push(path),
    state: async () => {
      const withdrawn = posts.at(-1) === '/v1/withdraw' && { ...WITHDRAWN, withdrawal: { writeError }, ...after };
      return buildState('lb1', { rate, inPackets: Math.min(nowMs, stopMs), ...withdrawn });
    },
  };
  const problem = await withdrawDirector({
    agent,
    readViews: async () => buildViews(null, { inPackets: isLost ? 0 : nowMs }),
    request: { owner: 'ops', reason: null },
    timeoutMs: 30_000,
    doing() {},
    stopping: () => false,
    time: {
      now: () => nowMs,
      pause: async (ms) => {
        nowMs += ms;
      },
    },
    ...options,
  });
  return { outcome: problem?.outcome, why: problem?.why, nowMs, posts };
}

it('waits for 4 s after the last packet', async () => {
  expect(await withdraw({ stopMs: 10_000 })).toEqual({ nowMs: 14_000, posts: ['/v1/withdraw'] });
});

it.each([
  [{ stopMs: Infinity }, /30 s after the withdrawal of lb1, packets .* still arrive/],
  [{ after: { session: {} } }, /BIRD still exports 10.9.0.1/],
  [{ after: { own: { state: 'failed', reason: 'EPERM' } } }, /cannot remove the routes of public \(EPERM\)/],
])('gives up with %j', async (options, why) => {
  expect(await withdraw(options)).toMatchObject({ outcome: 'timeout', why: expect.stringMatching(why) });
});

it('undoes a withdrawal after which steady traffic reaches no director', async () => {
  expect(await withdraw({ isLost: true })).toMatchObject({
    outcome: 'undone',
    posts: ['/v1/withdraw', '/v1/announce'],
  });
  for (const options of [{ rate: 0 }, { stopMs: 0 }, { isForced: true }])
    expect((await withdraw({ isLost: true, ...options })).posts).toEqual(['/v1/withdraw']);
});

it.each([
  ['one stray packet arrives', [{ inPackets: 100 }], [{ inPackets: 101 }], /reached no other director, so/],
  [
    'a peer stops answering',
    [{ inPackets: 100 }, { inPackets: 100 }],
    [{ inPackets: 100 }, null],
    /lb3 could not be read/,
  ],
  [
    'a peer begins to answer',
    [{ inPackets: 100 }, null],
    [{ inPackets: 100 }, { inPackets: 900 }],
    /lb3 could not be read/,
  ],
])('M5: undoes a withdrawal that loses the traffic although %s', async (_title, before, after, why) => {
  const reads = [before, after];
  expect(await withdraw({ readViews: async () => buildViews(null, ...reads.shift()) })).toMatchObject({
    outcome: 'undone',
    why: expect.stringMatching(why),
  });
});

it('accepts a withdrawal whose traffic arrives elsewhere, although a peer is unread', async () => {
  const reads = [100, 300];
  const readViews = async () => buildViews(null, { inPackets: reads.shift() }, null);
  expect((await withdraw({ readViews })).posts).toEqual(['/v1/withdraw']);
});

it('fails if the withdrawal is not on disk', async () => {
  await expect(withdraw({ writeError: 'ENOSPC' })).rejects.toThrow('would not survive a reboot: ENOSPC');
});
