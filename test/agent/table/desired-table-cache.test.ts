import { expect, it } from 'vitest';
import { DesiredTableCache } from '../../../src/agent/table/desired-table-cache.ts';
import { buildDesiredTable, DEFAULT_POLICY } from '../../../src/model/table/desired-table.ts';
import type { RealserverHealth, ServicePolicy } from '../../../src/model/table/table-inputs.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

/** Returns a harness that queries the cache at increasing times after the realservers came up or failed. */
function createCacheHarness(service: string, verdict: RealserverHealth['verdict'] = 'up') {
  const { services } = storedConfig(webTopology({ ports: [80, 80], service })).config;
  const cache = new DesiredTableCache();
  let revision = {};
  let table = cache.getTable(
    [],
    { getHealth: () => ({ verdict, forMs: 0 }), overrides: [], wallMs: 0 },
    () => revision,
  );
  return {
    change: () => {
      revision = {};
    },
    /**
     * Checks that the cached table equals a freshly built one.
     * @returns whether the table is the same object as before
     */
    after(ms: number): boolean {
      const policy: ServicePolicy = { ...DEFAULT_POLICY, servedMs: () => ms };
      const inputs = { getHealth: () => ({ verdict, forMs: ms }), policy: () => policy, overrides: [], wallMs: 0 };
      const before = table;
      table = cache.getTable(services, inputs, () => revision);
      expect(table).toEqual(buildDesiredTable({ services }, inputs));
      return table === before;
    },
  };
}

it('rebuilds the table only when the revision has changed', () => {
  const { after, change } = createCacheHarness('');
  expect([after(0), after(500), after(1_000)]).toEqual([false, true, true]);
  change();
  expect([after(1_500), after(2_000)]).toEqual([false, true]);
});

it.each([
  ['a slow start', '    slow_start: 2s\n', 'up'],
  ['a delayed removal', '    on_fail: { action: remove, after: 2s }\n', 'down'],
] as const)('keeps rebuilding until the end of %s', (_title, service, verdict) => {
  const { after } = createCacheHarness(service, verdict);
  // The cache rebuilds once more at the end, because only that rebuild shows that the change is over.
  expect([0, 500, 1_999, 2_000, 2_500, 3_000].map(after)).toEqual([false, false, false, false, true, true]);
});

it('appends extra services to the configured ones', () => {
  const { services } = storedConfig(webTopology({ ports: [80] })).config;
  const inputs = { getHealth: () => ({ verdict: 'up', forMs: 0 }) as const, overrides: [], wallMs: 0 };
  const cache = new DesiredTableCache();
  const others = buildDesiredTable({ services }, inputs);
  const table = cache.getTable(services, inputs, () => null, others);
  expect(table).toHaveLength(2);
  expect(cache.getTable(services, inputs, () => null, others)).toBe(table);
  expect(cache.getTable(services, inputs, () => null, [])).toHaveLength(1);
});
