/** Types the commands of the manual that need hosts into a shell, in a new home folder, and compares their output. */
// @module-tag manual
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { LAB_PAGES, parseConsoleBlock, toOutputPattern } from '../docs/console-examples.ts';
import { listBlocks, ROOT, read } from '../docs/pages.ts';

const TIMEOUT_MS = 900_000;
let home = '';

const getEnvironment = () => ({
  HOME: home,
  XDG_CACHE_HOME: process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'),
  NO_COLOR: '1',
  LVSCTL_TOPOLOGY: undefined,
});

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'manual-'));
  for (const name of ['bin', 'inventory']) await symlink(join(ROOT, name), join(home, name));
});

afterEach(async () => {
  await expectSuccess('bin/lvsctl lab down');
  await rm(home, { recursive: true });
});

/** Exported variables last from one call to the next, as in a terminal. */
async function type(commands: string) {
  const script = `exec 2>&1; [ ! -e .exports ] || . ./.exports; trap 'export -p >.exports' EXIT\n${commands}`;
  const options = { cwd: home, env: getEnvironment(), stdin: 'ignore', timeout: TIMEOUT_MS } as const;
  return execa('sh', ['-ec', script], { ...options, reject: false, stripFinalNewline: false });
}

async function expectSuccess(commands: string): Promise<void> {
  const { exitCode, stdout } = await type(commands);
  expect(exitCode, stdout).toBe(0);
}

/** `status` is repeated, because a health check needs time to fail. */
async function expectOutput(block: string): Promise<void> {
  for (const { command, output } of parseConsoleBlock(block)) {
    const run = async () => (await type(command)).stdout;
    if (command === 'lvsctl status') await expect.poll(run, { timeout: 60_000 }).toMatch(toOutputPattern(output));
    else expect(await run(), command).toMatch(toOutputPattern(output));
  }
}

it('the page about the lab leads to a serving cluster, a maintenance and the cause of a failure', {
  timeout: TIMEOUT_MS,
}, async () => {
  for (const { language, body } of listBlocks(LAB_PAGES.walkthrough, 'sh', 'console'))
    await (language === 'sh' ? expectSuccess(body) : expectOutput(body));
});

it('the example plan is what lvsctl prints', { timeout: TIMEOUT_MS }, async () => {
  const after = `${read('inventory/topologies/dr.yaml')}inventory: inventory/lab.yaml\n`;
  await writeFile(
    join(home, 'topology.yaml'),
    after.replace('weight: 2 }', 'weight: 3 }\n  web3: { rip: 10.77.1.23 }'),
  );
  await expectSuccess('export PATH="$PWD/bin:$PATH"; lvsctl lab up; lvsctl apply --yes');
  await writeFile(join(home, 'topology.yaml'), after);
  const blocks = [LAB_PAGES.plan, LAB_PAGES.readme].flatMap((page) => listBlocks(page, 'console'));
  expect(blocks).toHaveLength(2);
  for (const { body } of blocks) await expectOutput(body);
});
