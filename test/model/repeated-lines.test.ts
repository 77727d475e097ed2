import { expect, it } from 'vitest';
import { summarizeServiceChanges } from '../../src/agent/checks/health/service-events.ts';
import { groupServiceLines } from '../../src/model/repeated-lines.ts';

const times = (count, create) => Array.from({ length: count }, (_, index) => create(index + 1));

it('groups the lines that differ only in the service, its address and the time', () => {
  const lost = times(
    1500,
    (number) => `service s${number} (10.0.0.1:${number}) lost its quorum at 10:00:${10 + (number % 40)}`,
  );
  const other = ['lb1 is in FAULT', 'service s1 has no healthy realserver'];
  expect(groupServiceLines([other[0], ...lost, other[1]])).toEqual([
    other[0],
    `${lost[0]} (and 1,499 like it, for s2, s3, s4 and 1,496 more)`,
    other[1],
  ]);
});

it('keeps up to ten lines, and lines with different values', () => {
  const lines = [
    ...times(10, (number) => `service s${number} is down`),
    ...times(20, (number) => `service s${number}: web1 weight 1 -> ${number}`),
  ];
  expect(groupServiceLines(lines)).toEqual(lines);
});

it('merges the same event of many services', () => {
  const changes = times(12, (number) => ({ service: { name: `s${number}` }, message: `s${number} lost quorum` }));
  expect(summarizeServiceChanges(changes)).toMatchObject([{ message: 's1, s2, s3 and 9 more lost quorum' }]);
});
