import { expect, it } from 'vitest';
import type { AgentEvent } from '../../../src/model/status/event.ts';
import { EventQueue, matchesEventFilter, sortEvents } from '../../../src/model/status/filter-and-sort-events.ts';

const event = (director: string, seq: number, at: number, more: Partial<AgentEvent> = {}): AgentEvent => ({
  director,
  seq,
  at,
  level: 'notice',
  kind: 'vrrp',
  message: `${director} ${seq}`,
  fields: {},
  ...more,
});
const names = (events: readonly AgentEvent[]): string => events.map(({ message }) => message).join(', ');

it("merges events by time and keeps each director's order even if its clock goes back", () => {
  const events = [
    event('lb1', 1, 10),
    event('lb1', 2, 5),
    event('lb1', 3, 30),
    event('lb2', 9, 12),
    event('lb2', 10, 40),
  ];
  expect(names(sortEvents(events.toReversed()))).toBe('lb1 1, lb1 2, lb2 9, lb1 3, lb2 10');
});

it('buffers events so that late ones from a distant director are sorted in', () => {
  const queue = new EventQueue(300);
  queue.add(event('lb1', 1, 1_000), 0);
  expect(queue.take(299)).toEqual([]);
  queue.add(event('lb2', 1, 990), 299);
  queue.add(event('lb2', 2, 1_010), 299);
  expect(names(queue.take(300))).toBe('lb2 1, lb1 1');
  expect(names(queue.take(600))).toBe('lb2 2');
});

it.each<[string, Partial<Parameters<typeof matchesEventFilter>[1]>, boolean]>([
  ['all', {}, true],
  ['the same instance', { instance: 'public' }, true],
  ['another instance', { instance: 'inside' }, false],
  ['a service that the event does not name', { service: 'http' }, false],
  ['the same level', { level: 'notice' }, true],
  ['a higher level', { level: 'warning' }, false],
  ['a later start time', { from: 11 }, false],
])('filters by %s: %o', (_what, filter, expected) => {
  const all = { instance: null, service: null, realserver: null, level: 'info', from: 0 } as const;
  expect(matchesEventFilter(event('lb1', 1, 10, { fields: { instance: 'public' } }), { ...all, ...filter })).toBe(
    expected,
  );
});
