import { expect, it } from 'vitest';
import { UnknownRouterTable } from '../../../../src/agent/vrrp/process/unexpected-vrrp-senders.ts';
import type { UnknownRouter } from '../../../../src/agent/vrrp/protocol/unknown-router.ts';
import { address } from '../protocol/config-fixtures.ts';

const unknownRouter = (more: Partial<UnknownRouter> = {}): UnknownRouter => ({
  source: address('10.9.0.99'),
  isKnown: false,
  version: 3,
  priority: 200,
  addresses: [address('10.9.0.200')],
  ...more,
});

it('lists a router from its first packet until a minute after its last', () => {
  const table = new UnknownRouterTable();
  table.record('public', unknownRouter(), 1000);
  table.record('public', unknownRouter({ priority: 90 }), 2000);
  expect(table.list('public', 61_999)).toEqual([{ ...unknownRouter({ priority: 90 }), sinceMs: 1000, atMs: 2000 }]);
  expect([table.list('public', 62_000), table.list('inside', 2000)]).toEqual([[], []]);
});

it('treats a router that returns after expiry as new', () => {
  const table = new UnknownRouterTable();
  table.record('public', unknownRouter(), 0);
  table.record('public', unknownRouter(), 70_000);
  expect(table.list('public', 70_000)[0]?.sinceMs).toBe(70_000);
});

it('lists a known peer only after its mismatch has lasted a minute', () => {
  const table = new UnknownRouterTable();
  for (let nowMs = 0; nowMs < 60_000; nowMs += 1000) {
    table.record('public', unknownRouter({ isKnown: true }), nowMs);
    expect(table.list('public', nowMs)).toEqual([]);
  }
  expect(table.list('public', 60_000)).toEqual([]);
  table.record('public', unknownRouter({ isKnown: true }), 60_000);
  expect(table.list('public', 60_000)).toHaveLength(1);
});

it('keeps only the eight most recent routers', () => {
  const table = new UnknownRouterTable();
  for (let last = 1; last <= 200; last++)
    table.record('public', unknownRouter({ source: address(`10.9.0.${last}`) }), last);
  expect(table.list('public', 200).map(({ source }) => source)).toEqual(
    Array.from({ length: 8 }, (_, index) => `10.9.0.${193 + index}`),
  );
});

it('drops the entries of a removed instance', () => {
  const table = new UnknownRouterTable();
  table.record('public', unknownRouter(), 0);
  table.retainOnly(new Set(['inside']));
  expect(table.list('public', 0)).toEqual([]);
});
