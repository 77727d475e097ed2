/** Tests that drains and manual weights follow a rename, on disk and between directors with different names. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { OverrideStore } from '../../../src/agent/overrides/override-store.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { buildNameTable, updateNameTable } from '../../../src/model/config/renames.ts';
import { Directors } from '../peer-sync/directors-fixture.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const TOPOLOGY = webTopology({ ports: [1, 2] });
function configWith(hash: string, replacements: Record<string, string>) {
  const text = TOPOLOGY.replaceAll(/web\d|(?<=\n {2})http(?=:)|127\.0\.0\.2\d/g, (word) => replacements[word] ?? word);
  const { config } = storedConfig(text);
  return { hash, config };
}
const BASE = configWith('base', {});
const RENAMED = configWith('renamed', { web2: 'app2', http: 'shop' });
const SWAPPED = configWith('swapped', { web1: 'web2', web2: 'web1' });

it('updates a name table to the same result as building it again', async () => {
  const variants = [BASE, RENAMED, SWAPPED].map(({ config }) => config.services[0]);
  const service = fc
    .record({ base: fc.constantFrom(...variants), port: fc.constantFrom(80, 81), size: fc.constantFrom(1, 2) })
    .map(({ base, port, size }) => ({
      ...base,
      listen: [{ ...base.listen[0], port }],
      realservers: base.realservers.slice(0, size),
    }));
  const few = fc.array(service, { maxLength: 2 });
  await fc.assert(
    fc.property(few, few, few, (kept, removed, added) => {
      const before = updateNameTable(null, [...kept, ...removed]);
      expect(updateNameTable(before, [...kept, ...added]).table).toEqual(buildNameTable([...kept, ...added]));
    }),
  );
  const before = updateNameTable(null, variants);
  expect(updateNameTable(before, variants.with(0, { ...variants[0], scheduler: 'lc' })).table).toBe(before.table);
});

describe('one director', () => {
  const wall = () => 1_000_000;
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'renames-'));
  });
  afterEach(() => {
    vi.useRealTimers();
    rmSync(folder, { recursive: true });
  });

  const open = () => new OverrideStore(createRuntime({ folder, journal: new Journal(() => {}, wall), wall }));
  const list = ({ all }: OverrideStore) => all.map((entry) => `${entry.realserver} ${entry.service} ${entry.weight}`);
  const shared = { owner: 'ann', reason: null, since: 5, until: null };
  const OVERRIDES = [
    { ...shared, realserver: 'web2', service: null, weight: 0 },
    { ...shared, realserver: 'web1', service: 'http', weight: 7 },
  ];
  function openDrained() {
    const store = open();
    store.configure(BASE);
    store.add(OVERRIDES);
    return store;
  }

  it('gives a drain back if the change that reused its name is rolled back', () => {
    const store = openDrained();
    store.configure(configWith('reused', { web1: 'web2', web2: 'web3', '127.0.0.22': '127.0.0.99' }));
    expect(list(store)).toEqual(['web2 http 7']);
    store.configure(BASE);
    expect(list(store).toSorted()).toEqual(['web1 http 7', 'web2 null 0']);
  });

  it.each([
    ['new names', RENAMED, ['app2 null 0', 'web1 shop 7']],
    ['swapped names', SWAPPED, ['web1 null 0', 'web2 http 7']],
    [
      'a new address under the old name',
      configWith('moved', { '127.0.0.22': '127.0.0.99' }),
      ['web2 null 0', 'web1 http 7'],
    ],
  ])('follows %s, across a restart and a rollback', (_title, config, expected) => {
    openDrained().configure(config);
    const restarted = open();
    restarted.configure(config);
    expect(list(restarted)).toEqual(expected);
    restarted.configure(BASE);
    expect(JSON.parse(readFileSync(join(folder, 'overrides.json'), 'utf8'))).toEqual(OVERRIDES);
  });

  it('does not pass the drain of a removed realserver to the one that takes its name', () => {
    const store = openDrained();
    store.configure(configWith('reused', { web1: 'web2', web2: 'web9', '127.0.0.22': '127.0.0.99' }));
    expect(list(store)).toEqual(['web2 http 7']);
  });

  it('swaps names exactly once if the agent dies before overrides.json is written', () => {
    vi.useFakeTimers();
    const store = openDrained();
    mkdirSync(join(folder, 'overrides.json.new'));
    store.configure(SWAPPED);
    rmSync(join(folder, 'overrides.json.new'), { recursive: true });
    const restarted = open();
    restarted.configure(SWAPPED);
    expect(list(restarted)).toEqual(['web1 null 0', 'web2 http 7']);
    expect(readFileSync(join(folder, 'names.json'), 'utf8')).not.toContain('pending');
  });

  it('follows a rename that arrives together with the upgrade from a release without names.json', () => {
    writeFileSync(join(folder, 'overrides.json'), JSON.stringify(OVERRIDES));
    for (const _start of [1, 2]) {
      const store = open();
      store.adoptNames(BASE);
      store.configure(SWAPPED);
      expect(list(store)).toEqual(['web1 null 0', 'web2 http 7']);
    }
  });
});

describe.each([
  ['a new name', RENAMED, 'app2', 'web1'],
  ['swapped names', SWAPPED, 'web1', 'web2'],
])('two directors during a change to %s', (_title, next, newWeb2, newWeb1) => {
  let directors: Directors;
  beforeEach(() => {
    directors = new Directors();
  });
  afterEach(() => directors.end());

  async function sync() {
    for (let step = 0; step < 30; step++) {
      directors.clock.advance(100);
      await Promise.resolve();
    }
  }

  async function startDrained() {
    const pair = [directors.add('lb1', BASE), directors.add('lb2', BASE)] as const;
    for (const { peerSync } of pair) peerSync.start();
    pair[0].drain('web2');
    await sync();
    pair[1].configure({ ...next, self: 'lb2', generation: 2 });
    await sync();
    return pair;
  }
  const drained = () => directors.all.map((director) => director.drained);
  const agree = () => directors.all.map(({ peerSync }) => !peerSync.isAnyPeerOutOfSync);

  it('keep the same address drained, and agree once both are updated', async () => {
    const [lb1] = await startDrained();
    expect(drained()).toEqual([['web2'], [newWeb2]]);
    lb1.configure({ ...next, self: 'lb1', generation: 2 });
    await sync();
    expect([drained(), agree()]).toEqual([
      [[newWeb2], [newWeb2]],
      [true, true],
    ]);
  });

  it('pass on changes in both directions', async () => {
    const [lb1, lb2] = await startDrained();
    lb1.undrain('web2');
    lb2.drain(newWeb1);
    await sync();
    expect(drained()).toEqual([['web1'], [newWeb1]]);
  });

  it('keep the drain when the updated director is rolled back', async () => {
    const [, lb2] = await startDrained();
    lb2.configure({ ...BASE, self: 'lb2', generation: 1 });
    await sync();
    expect([drained(), agree()]).toEqual([
      [['web2'], ['web2']],
      [true, true],
    ]);
  });

  it('keep the drain while a rollback reaches them one after the other', async () => {
    const [lb1, lb2] = await startDrained();
    lb1.configure({ ...next, self: 'lb1', generation: 2 });
    lb2.configure({ ...BASE, self: 'lb2', generation: 3 });
    await sync();
    expect(drained()).toEqual([[newWeb2], ['web2']]);
  });
});
