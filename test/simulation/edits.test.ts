/** Tests that the random topologies reach every key. */
import { expect, it } from 'vitest';
import { findValidConfig, tryEdit } from './edits.ts';
import { isSettable, KEYS, UNMODELLED } from './keys.ts';
import { createRandom } from './random.ts';
import { buildTopology, DEFAULT_SETTINGS } from './topology.ts';

it('can give every key a valid value, unless keys.ts says why not', () => {
  const trees = ['sync-group', 'bgp', 'vrrp'].map((kind) =>
    buildTopology({ ...DEFAULT_SETTINGS, kind, hasProxy: true, hasPools: true }),
  );
  const random = createRandom(1);
  const canBeSet = ({ path }) =>
    Array(10)
      .fill(trees)
      .flat()
      .some((tree) => {
        const edited = tryEdit(tree, path, random);
        return edited !== undefined && findValidConfig(edited.tree) !== undefined;
      });
  const declarations = Map.groupBy(KEYS.filter(isSettable), ({ field }) => field);
  expect(declarations.size).toBeGreaterThan(150);
  expect([...declarations.values()].flatMap((keys) => (keys.some(canBeSet) ? [] : keys[0].path))).toEqual([]);
});

it('gives no reason for keys that do not exist', () => {
  expect(UNMODELLED.filter(([pattern]) => !KEYS.some(({ path }) => pattern.test(path)))).toEqual([]);
});
