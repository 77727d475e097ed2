/** Tests the parsers of the kernel's counters, with texts in the formats of Linux 6.1. */
import { expect, it } from 'vitest';
import {
  parseBacklogDrops,
  parseConntrackDrops,
  parseCoreTimes,
  parseInterfaceDrops,
} from '../../../src/agent/wire/proc-counters.ts';

it('counts interrupts and stolen time as busy, and the time of guests once', () => {
  const text = 'cpu  9 9 9 9 9 9 9 9 9 9\ncpu0 10 1 2 100 50 3 4 5 7 0\ncpu1 0 0 0 9 0 0 0 0 0 0\nintr 1 2\n';
  expect(parseCoreTimes(text)).toEqual([
    { busy: 25, total: 175 },
    { busy: 0, total: 9 },
  ]);
});

it('adds the errors of an interface to its drops', () => {
  const text =
    'Inter-|   Receive |  Transmit\n face |bytes packets errs drop\n  eth1.5:900 9 1 2 0 0 0 0 800 8 30 40 0 0 0 0\n';
  expect([...parseInterfaceDrops(text)]).toEqual([['eth1.5', { receive: 3, send: 70 }]]);
});

it('adds the drops of all cores', () => {
  expect(parseBacklogDrops('000000ff 0000000a 00000001\n000000ff 00000010 00000001\n')).toBe(26);
  expect(
    parseConntrackDrops(
      'entries  insert_failed drop early_drop\n00000100  00000001 0000000a 00000002\n00000100  00000001 00000010 00000002\n',
    ),
  ).toBe(26);
});

it('has no counter for a file that the kernel does not offer', () => {
  expect([parseBacklogDrops(''), parseConntrackDrops(''), parseCoreTimes('')]).toEqual([undefined, undefined, []]);
});
