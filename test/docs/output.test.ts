/** Runs the `console` examples of the manual that need no host, in a folder that `lvsctl init` has prepared. */
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { LAB_PAGES, parseConsoleBlock, toOutputPattern } from './console-examples.ts';
import { listBlocks, PAGES, ROOT } from './pages.ts';

const BLOCKS = PAGES.filter((page) => !Object.values(LAB_PAGES).includes(page)).flatMap((page) =>
  listBlocks(page, 'console'),
);

it.each(BLOCKS)('$place shows the output of the program', async ({ body }) => {
  const cwd = mkdtempSync(join(tmpdir(), 'manual-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  symlinkSync(join(ROOT, 'inventory'), join(cwd, 'inventory'));
  const env = { NODE: process.execPath, CLI: join(ROOT, 'src/cli.ts'), NO_COLOR: '1', LVSCTL_TOPOLOGY: undefined };
  const run = (command: string) =>
    execa('sh', ['-c', `lvsctl() { "$NODE" "$CLI" "$@"; }; exec 2>&1; ${command}`], {
      cwd,
      env,
      stripFinalNewline: false,
    });
  await run('lvsctl init');
  for (const { command, output } of parseConsoleBlock(body))
    expect((await run(command)).stdout).toMatch(toOutputPattern(output));
});

it.each([
  ['a (1)\nb', 'a (1)\nb  \n', true],
  ['a…c', 'abbc\n', true],
  ['…\nb\n…', 'a\nb\n', true],
  ['', '', true],
  ['', 'a\n', false],
  ['a', 'a\nb\n', false],
  ['a…c', 'a\nc\n', false],
  ['a.c', 'abc\n', false],
])('the example %j matches the output %j: %s', (example, output, matches) => {
  expect(toOutputPattern(example).test(output)).toBe(matches);
});
