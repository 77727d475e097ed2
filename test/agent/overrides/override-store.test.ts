/** Tests the storage of overrides and tombstones, including a crash between the two writes. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { OverrideStore } from '../../../src/agent/overrides/override-store.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import type { Override } from '../../../src/model/table/weight-override.ts';
import { createRuntime } from '../runtime-fixture.ts';

let folder: string;
let nowMs = 1_000_000;
const lines: string[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'overrides-'));
  lines.length = 0;
});
afterEach(() => rmSync(folder, { recursive: true }));

const store = () =>
  new OverrideStore(
    createRuntime({
      folder,
      journal: new Journal(
        (line) => lines.push(line),
        () => nowMs,
      ),
      wall: () => nowMs,
    }),
  );
const drain = (change: Partial<Override> = {}): Override => ({
  realserver: 'web1',
  service: null,
  weight: 0,
  owner: 'ann',
  reason: null,
  since: nowMs,
  until: null,
  ...change,
});
const file = (name: string): string => readFileSync(join(folder, name), 'utf8');

it('keeps overrides and tombstones across a restart', () => {
  store().add([drain(), drain({ realserver: 'web2' })]);
  expect(store().remove(['web1'], null)).toHaveLength(1);
  const again = store();
  expect(again.all).toEqual([drain({ realserver: 'web2' })]);
  expect(again.overrideSet.removals).toEqual([{ realserver: 'web1', service: null, since: nowMs + 1 }]);
});

it('removes an override that only a peer has', () => {
  const here = store();
  const remoteTargets = [null, 'http'].map((service) => ({ realserver: 'web1', service }));
  expect(here.remove(['web1'], null, remoteTargets)).toEqual([]);
  nowMs += 5;
  const others = [drain({ since: nowMs - 10 }), drain({ since: nowMs - 10, service: 'http' })];
  here.merge({ overrides: others, removals: [] });
  expect(here.all).toEqual([]);
  here.merge({ overrides: [drain()], removals: [] });
  expect(here.all).toEqual([drain()]);
});

it('keeps overrides.json readable by older releases', () => {
  const local = store();
  local.add([drain()]);
  local.remove(['web1'], null);
  local.add([drain({ realserver: 'web2' })]);
  expect(JSON.parse(file('overrides.json'))).toEqual([drain({ realserver: 'web2' })]);
});

it('uses the newer entry if a crash left both a drain and its tombstone', () => {
  const local = store();
  local.add([drain()]);
  const before = file('overrides.json');
  local.remove(['web1'], null);
  writeFileSync(join(folder, 'overrides.json'), before);
  expect(store().all).toEqual([]);
});

it('merges newer entries from a peer and returns the changes', () => {
  const local = store();
  local.add([drain(), drain({ realserver: 'web2' })]);
  const newOverride = drain({ realserver: 'web3', since: 5 });
  const removals = [{ realserver: 'web1', service: null, since: nowMs + 1 }];
  expect(
    local.merge({ overrides: [newOverride, drain({ realserver: 'web2', since: 3, weight: 9 })], removals }),
  ).toEqual({
    added: [newOverride],
    removed: [drain()],
    hasChanged: true,
  });
  expect(local.merge({ overrides: [newOverride], removals })).toEqual({ added: [], removed: [], hasChanged: false });
  expect(store().all).toEqual([drain({ realserver: 'web2' }), newOverride]);
});

it('does not let a returning peer restore an override whose replacement has expired', () => {
  const local = store();
  local.add([drain({ since: 1 })]);
  local.add([drain({ until: nowMs + 100 })]);
  nowMs += 100;
  expect(local.expire(nowMs)).toHaveLength(1);
  expect(local.merge({ overrides: [drain({ since: 1 })], removals: [] })).toMatchObject({ hasChanged: false });
  expect(store().all).toEqual([]);
});

it('ignores a corrupt file and logs what was lost', () => {
  const local = store();
  local.add([drain(), drain({ realserver: 'web2' })]);
  local.remove(['web1'], null);
  writeFileSync(join(folder, 'removals.json'), '[{}]');
  expect(store().all).toEqual([drain({ realserver: 'web2' })]);
  expect(lines.join()).toContain(
    'removals.json, so drains that were already removed may be synced back from another director: removals[0].realserver',
  );
});
