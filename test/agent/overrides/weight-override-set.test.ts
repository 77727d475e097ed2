/** Directors that exchange their overrides in any order converge, and the newest entry wins. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  createTombstones,
  mergeOverrides,
  type OverrideSet,
  serializeOverrideSet,
  stampOverrides,
  toStoredOverrides,
} from '../../../src/agent/overrides/weight-override-set.ts';
import { toEntries, toOverrideSet } from '../../../src/agent/peer-sync/override-encoding.ts';
import { TOMBSTONE_TTL_MS } from '../../../src/model/newest-wins.ts';
import type { Override } from '../../../src/model/table/weight-override.ts';

const EMPTY: OverrideSet = { overrides: [], removals: [] };
const NOW = 1_000;
const drain = (since: number, change: Partial<Override> = {}): Override => ({
  realserver: 'web1',
  service: null,
  weight: 0,
  owner: 'ann',
  reason: null,
  since,
  until: null,
  ...change,
});
const setWith = (...overrides: Override[]): OverrideSet => ({ overrides, removals: [] });
const tombstoneAt = (since: number): OverrideSet => ({
  overrides: [],
  removals: [{ realserver: 'web1', service: null, since }],
});
const weights = ({ overrides }: OverrideSet): string =>
  overrides.map(({ realserver, service, weight }) => `${realserver}/${service}=${weight}`).join(' ');

describe('merging overrides', () => {
  it('keeps the newest entry for each realserver and service', () => {
    const left = setWith(drain(1), drain(5, { realserver: 'web2' }));
    const right = setWith(
      drain(2, { weight: 7 }),
      drain(4, { realserver: 'web2', weight: 3 }),
      drain(1, { service: 'http' }),
    );
    expect(weights(mergeOverrides(left, right, NOW))).toBe('web1/null=7 web2/null=0 web1/http=0');
  });

  it('orders tombstones by time, and prefers the tombstone in a tie', () => {
    expect(weights(mergeOverrides(setWith(drain(1)), tombstoneAt(2), NOW))).toBe('');
    expect(weights(mergeOverrides(tombstoneAt(2), setWith(drain(3)), NOW))).toBe('web1/null=0');
    expect(weights(mergeOverrides(setWith(drain(2)), tombstoneAt(2), NOW))).toBe('');
  });

  it('turns an expired override into a tombstone, so that an older override cannot return', () => {
    const both = mergeOverrides(setWith(drain(1)), setWith(drain(5, { until: NOW })), NOW);
    expect(both).toMatchObject({ overrides: [], removals: [{ realserver: 'web1', service: null, since: 5 }] });
    expect(weights(mergeOverrides(both, setWith(drain(1)), NOW))).toBe('');
  });

  it('keeps an expired override for 30 days after its end, also across a restart', () => {
    const endMs = NOW + TOMBSTONE_TTL_MS + 86_400_000;
    const stale = setWith(drain(1));
    const expired = mergeOverrides(setWith(drain(5, { weight: 7, until: endMs })), EMPTY, endMs);
    const reloaded = mergeOverrides(toStoredOverrides(expired), EMPTY, endMs + 1);
    expect(weights(mergeOverrides(reloaded, stale, endMs + TOMBSTONE_TTL_MS - 1))).toBe('');
    expect(mergeOverrides(reloaded, EMPTY, endMs + TOMBSTONE_TTL_MS)).toEqual(EMPTY);
    const peer = mergeOverrides(stale, toOverrideSet(toEntries(reloaded)), endMs + 1);
    expect([weights(peer), serializeOverrideSet(peer, endMs + 1)]).toEqual([
      '',
      serializeOverrideSet(reloaded, endMs + 1),
    ]);
  });

  it('keeps a tombstone for 30 days', () => {
    const old = tombstoneAt(NOW - TOMBSTONE_TTL_MS + 1);
    expect(mergeOverrides(old, EMPTY, NOW)).toEqual(old);
    expect(mergeOverrides(old, EMPTY, NOW + 1)).toEqual(EMPTY);
  });

  it('stamps a new entry later than the known ones, even if the local clock is behind', () => {
    const ahead = setWith(drain(500));
    expect(createTombstones(ahead.overrides, 100)).toEqual([{ realserver: 'web1', service: null, since: 501 }]);
    expect(stampOverrides([drain(100)], tombstoneAt(501))).toEqual([drain(502)]);
    expect(stampOverrides([drain(600)], tombstoneAt(501))).toEqual([drain(600)]);
  });
});

const anyEntry = fc.record({
  realserver: fc.constantFrom('web1', 'web2'),
  service: fc.constantFrom(null, 'http'),
  since: fc.nat(6),
  weight: fc.nat(1),
  isRemoval: fc.boolean(),
  until: fc.option(fc.integer({ min: NOW - 1, max: NOW + 1 })),
});
const anyOverrideSet = fc.array(anyEntry, { maxLength: 8 }).map((entries) =>
  mergeOverrides(
    {
      overrides: entries
        .filter((entry) => !entry.isRemoval)
        .map(({ isRemoval: _, ...fields }) => drain(fields.since, fields)),
      removals: entries
        .filter((entry) => entry.isRemoval)
        .map(({ realserver, service, since }) => ({ realserver, service, since })),
    },
    EMPTY,
    NOW,
  ),
);
const text = (set: OverrideSet): string => serializeOverrideSet(set, NOW);

describe('directors that exchange their override sets', () => {
  it('converge regardless of order and repetition', async () => {
    await fc.assert(
      fc.property(anyOverrideSet, anyOverrideSet, anyOverrideSet, (a, b, c) => {
        const one = mergeOverrides(mergeOverrides(a, b, NOW), c, NOW);
        const other = mergeOverrides(mergeOverrides(c, a, NOW), mergeOverrides(b, c, NOW), NOW);
        expect(text(one)).toBe(text(other));
        expect(text(mergeOverrides(one, other, NOW))).toBe(text(one));
      }),
      { numRuns: 2_000 },
    );
  });

  it('get the same result when a set is sent in pieces', async () => {
    await fc.assert(
      fc.property(anyOverrideSet, anyOverrideSet, (a, b) => {
        const pieces = [
          ...b.overrides.map((override): OverrideSet => setWith(override)),
          ...b.removals.map((removal): OverrideSet => ({ overrides: [], removals: [removal] })),
        ];
        const last = pieces.reduce((known, piece) => mergeOverrides(known, piece, NOW), a);
        expect(text(last)).toBe(text(mergeOverrides(a, b, NOW)));
      }),
      { numRuns: 2_000 },
    );
  });
});
