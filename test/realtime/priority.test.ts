import { globSync, readFileSync } from 'node:fs';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { withRealtimePriority } from './priority.ts';

function run([file, ...args]: string[]) {
  return execa(file, args, { timeout: 15_000 });
}

it('limits the CPU time of a real-time program and of its children', { tags: ['realtime'] }, async () => {
  const { stdout } = await run(withRealtimePriority(['sh', '-c', 'cat /proc/self/limits; true']));
  expect(stdout).toMatch(/^Max realtime timeout +2000000 +2000000 /m);
  expect(stdout).toMatch(/^Max cpu time +30 +30 /m);
});

it.each([
  [50, 'SCHED_RR'],
  [51, 'SCHED_OTHER'],
])('runs %i instances with %s', { tags: ['realtime'] }, async (instances, policy) => {
  expect((await run(withRealtimePriority(['sh', '-c', 'chrt -p $$'], instances))).stdout).toContain(policy);
});

it('is the only place where tests ask for real-time priority, apart from the test of the sandbox', () => {
  const asks = (file: string) => /chrt\W+(-[rf]\b|--rr|--fifo)/.test(readFileSync(file, 'utf8'));
  expect(globSync('test/**/*.ts').filter(asks).sort()).toEqual([
    'test/realtime/priority.ts',
    'test/sandbox/sandbox.test.ts',
  ]);
});
