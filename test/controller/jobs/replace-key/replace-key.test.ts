import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { awaitContact, replaceKey } from '../../../../src/controller/jobs/replace-key/replace-key.ts';
import { chooseExchangeKey } from '../../../../src/controller/judge/plan/choose-peer-sync-key.ts';
import { parseKeyFile } from '../../../../src/model/config/peer-sync-settings.ts';

const digest = (text) => createHash('sha256').update(text).digest('hex');

/** Three directors whose changes fail after a number of steps. */
function createCluster() {
  const directors = ['lb1', 'lb2', 'lb3'].map((name) => ({
    name,
    current: { id: 'old', replacements: 0 },
    next: null,
  }));
  let [stepsLeft, runs] = [0, 0];
  const change = (director, fields) => {
    if (stepsLeft-- === 0) throw new Error('interrupted');
    Object.assign(director, fields);
    const keys = directors.map(({ current, next }) => [current.id, next?.id].filter(Boolean));
    expect(keys.every((own) => keys.every((other) => own.some((id) => other.includes(id))))).toBe(true);
  };
  const holders = directors.map((director) => ({
    name: director.name,
    readState: async () => ({ exchange: { key: director.current.id, nextKey: director.next?.id } }),
    readKeys: async () => ({ ...director }),
    addNext: async (file) => change(director, { next: parseKeyFile(file, digest) }),
    activateNext: async () => change(director, { current: director.next, next: null }),
  }));
  const run = (steps, isReversed = false) => {
    stepsLeft = steps;
    runs += 1;
    const ordered = isReversed ? holders.toReversed() : holders;
    return replaceKey({ holders: ordered, hex: String(runs).repeat(64), digest, doing: () => {} }).catch((error) => {
      if (error.message !== 'interrupted') throw error;
    });
  };
  return { directors, run };
}

it('keeps a shared key through any two interruptions, and then ends with a key that no director had', async () => {
  for (let choice = 0; choice < 6 * 8 * 2; choice++) {
    const { directors, run } = createCluster();
    await run(choice % 6);
    await run(Math.floor(choice / 6) % 8, choice >= 48);
    const before = JSON.stringify(directors);
    const id = await run(Number.POSITIVE_INFINITY);
    expect(before).not.toContain(id);
    expect(directors.map(({ current, next }) => [current.id, next])).toEqual(Array(3).fill([id, null]));
  }
});

it('drops no key if an agent has not read the new one', async () => {
  const calls = [];
  const holder = {
    name: 'lb1',
    readState: async () => ({ exchange: { key: 'old', nextKey: null } }),
    readKeys: async () => ({ current: { id: 'old', replacements: 0 }, next: null }),
    addNext: async () => calls.push('add'),
    activateNext: async () => calls.push('activate'),
  };
  await expect(replaceKey({ holders: [holder], hex: '1'.repeat(64), digest, doing: () => {} })).rejects.toThrow(
    'has not read',
  );
  expect(calls).toEqual(['add']);
});

it('fails if a director is not heard afterwards', async () => {
  let now = 100;
  const time = {
    now: () => now,
    pause: async (ms) => {
      now += ms;
    },
  };
  const readState = async () => ({
    at: now,
    exchange: {
      peers: [
        { director: 'lb2', heardAt: 99 },
        { director: 'lost', heardAt: null },
      ],
    },
  });
  const holders = ['lb1', 'lb2'].map((name) => ({ name, readState }));
  await expect(awaitContact({ holders, doing: () => {}, time })).rejects.toThrow(/^lb1: .* messages from lb2$/);
});

it('is not undone by an apply, even if most directors have the old key', () => {
  const agents = [{ exchangeKey: 'old' }, { exchangeKey: 'old' }, { exchangeKey: 'new', keyReplacements: 1 }];
  expect(
    chooseExchangeKey(
      agents.map((agent) => ({ facts: { agent } })),
      3,
    )?.id,
  ).toBe('new');
});
