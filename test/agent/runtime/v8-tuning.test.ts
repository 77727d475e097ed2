import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { transformSync } from 'esbuild';
import { execa } from 'execa';
import { expect, it } from 'vitest';

const MODULE = resolve(import.meta.dirname, '../../../src/agent/runtime/v8-tuning.ts');
/** Node.js cannot read TypeScript under --jitless. */
const PROGRAM = `${transformSync(readFileSync(MODULE), { loader: 'ts' }).code}
collectWithoutHelpers();
releaseStartUpMemory({ trimHeap: () => 0 });
function runWhileOff(count) { return [count].length; }
function runWhileOn(count) { return [count].length; }
setBackgroundWork(false);
for (let count = 0; count < 300_000; count++) runWhileOff(count);
setBackgroundWork(true);
for (let count = 0; count < 300_000; count++) runWhileOn(count);`;

const run = (...flags: string[]) => execa(process.execPath, [...flags, '--input-type=module', '-e', PROGRAM]);

it('the pinned Node.js knows the flags, and optimizes only while background work is on', async () => {
  const { stdout, stderr } = await run('--trace-opt');
  expect(stderr).toBe('');
  expect(stdout).not.toMatch(/marking.*runWhileOff/);
  expect(stdout).toMatch(/marking.*runWhileOn/);
});

it('starts no compiler under --jitless', async () => {
  expect((await run('--jitless', '--trace-opt')).stdout).toBe('');
});
