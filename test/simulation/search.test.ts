/** Searches random stories for a broken promise. */
import { availableParallelism } from 'node:os';
import { execa } from 'execa';
import { expect, inject, it } from 'vitest';

const [EPISODES, TIMEOUT_MS] = inject('soak') ? [1_000, 3_600_000] : [6, 300_000];
// The soak takes long, so it prints each failure when it finds it, and continues.
const [FLAGS, STDOUT] = inject('soak') ? [['--all'], ['pipe', 'inherit'] as const] : [[], 'pipe' as const];
// A process needs several episodes to warm up.
const PROCESSES = inject('soak') ? availableParallelism() : 1;
const PROGRAM = new URL('search-program.ts', import.meta.url).pathname;

it(`keeps the promises in ${EPISODES} episodes`, { timeout: TIMEOUT_MS }, async () => {
  const count = Math.ceil(EPISODES / PROCESSES);
  const searches = Array.from({ length: PROCESSES }, (_, index) => {
    const args = ['--max-semi-space-size=32', PROGRAM, String(inject('simulationSeed') + index * count), String(count)];
    return execa(process.execPath, [...args, ...FLAGS], {
      all: true,
      stdout: STDOUT,
      reject: false,
      timeout: TIMEOUT_MS,
    });
  });
  for (const { all, stdout } of await Promise.all(searches))
    expect(stdout, all).toMatch(new RegExp(`^${count} episodes, [1-9]\\d* with commands, 0 failed$`));
});
