import { expect, it } from 'vitest';
import { desiredTable, type Judgement, type Policy } from '../../../../src/agent/ipvs/table/desired-table.ts';
import { KeptDesired } from '../../../../src/agent/ipvs/table/desired-table-cache.ts';
import { storedConfig, webTopology } from '../../stored-config-fixture.ts';

/** What is asked of it again and again, as time passes since all were given connections, or failed. */
function asked(service: string, verdict: Judgement['verdict'] = 'up') {
  const { services } = storedConfig(webTopology({ ports: [80, 80], service })).config;
  const kept = new KeptDesired();
  let basis = {};
  let table = kept.table([], { judge: () => ({ verdict, forMs: 0 }), overrides: [], wallMs: 0 }, () => basis);
  return {
    change: () => {
      basis = {};
    },
    /** @returns whether it is the same object as before; it always says what is worked out anew */
    after(ms: number): boolean {
      const policy: Policy = { isHeld: () => false, servedMs: () => ms, sorryServes: false };
      const circumstances = { judge: () => ({ verdict, forMs: ms }), policy: () => policy, overrides: [], wallMs: 0 };
      const before = table;
      table = kept.table(services, circumstances, () => basis);
      expect(table).toEqual(desiredTable({ services }, circumstances));
      return table === before;
    },
  };
}

it('is worked out anew when something has changed, and not before', () => {
  const { after, change } = asked('');
  expect([after(0), after(500), after(1_000)]).toEqual([false, true, true]);
  change();
  expect([after(1_500), after(2_000)]).toEqual([false, true]);
});

it.each([
  ['a slow start', '    slow_start: 2s\n', 'up'],
  ['a removal that waits', '    on_fail: { action: remove, after: 2s }\n', 'down'],
] as const)('follows %s to its end', (_title, service, verdict) => {
  const { after } = asked(service, verdict);
  // once more when it is over: that was not known before
  expect([0, 500, 1_999, 2_000, 2_500, 3_000].map(after)).toEqual([false, false, false, false, true, true]);
});

it('with services beside those of the configuration', () => {
  const { services } = storedConfig(webTopology({ ports: [80] })).config;
  const circumstances = { judge: () => ({ verdict: 'up', forMs: 0 }) as const, overrides: [], wallMs: 0 };
  const kept = new KeptDesired();
  const others = desiredTable({ services }, circumstances);
  const table = kept.table(services, circumstances, () => null, others);
  expect(table).toHaveLength(2);
  expect(kept.table(services, circumstances, () => null, others)).toBe(table);
  expect(kept.table(services, circumstances, () => null, [])).toHaveLength(1);
});
