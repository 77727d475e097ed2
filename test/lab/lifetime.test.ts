/**
 * Tests that labs start and stop without leaving anything behind, also when they run side by side, are interrupted or
 * are killed.
 */
import { spawn } from 'node:child_process';
import { access, readdir, readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { run } from '../../vm-lab/exec.ts';
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../vm-lab/lifecycle.ts';
import { findLabProcesses, findNamespace } from '../../vm-lab/namespace.ts';
import { openLab } from '../../vm-lab/open-running-lab.ts';
import { eventually } from '../wait.ts';
import { labForTests, TEST_LAB } from './lab-for-tests.ts';

const first = labForTests();
const other = getLabPaths(`${TEST_LAB}-other`);
const CLI = resolve(import.meta.dirname, '../../src/cli.ts');

afterEach(async () => {
  await stopLab(other);
});

/**
 * Returns the command lines that mention the lab's folder: virtual machines, the namespace holder and persistent SSH
 * connections.
 */
async function findProcessesUsing(folder: string): Promise<string[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  const lines = await Promise.all(pids.map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')));
  return lines.filter((line) => line.includes(`${folder}/`)).map((line) => line.replaceAll('\0', ' '));
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

async function expectNothingLeft(pids: readonly number[]): Promise<void> {
  const isGone = await Promise.all(pids.map(async (pid) => !(await exists(`/proc/${pid}/exe`))));
  expect(isGone.every(Boolean)).toBe(true);
  await eventually(
    () => findProcessesUsing(other.folder),
    (traces) => traces.length === 0,
  );
  expect(await exists(other.folder)).toBe(false);
}

it('runs two labs side by side, each with the same addresses and its own machines', async () => {
  await startLab(other, { profile: 'default' });
  const second = await openLab(other.name);
  await run(second, 'web1', ['touch', '/root/second']);
  expect(await run(second, 'web1', ['ls', '/root'])).toBe('second');
  expect(await run(first(), 'web1', ['ls', '/root'])).not.toContain('second');
  await run(second, 'client', ['curl', '-sf', 'http://10.77.1.21/']);
  const pids = await findLabProcesses(second.namespace);
  expect(pids.length).toBeGreaterThan(10);
  expect(await stopLab(other)).toBe(true);
  await expectNothingLeft(pids);
  expect(await run(first(), 'client', ['curl', '-sf', 'http://10.77.1.21/'])).toBe('web1');
});

it('shuts down a lab whose `lab up` was killed during boot', async () => {
  const booting = spawn(process.execPath, [CLI, 'lab', 'up', '--name', other.name], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let stderr = '';
  booting.stderr.setEncoding('utf8').on('data', (text) => {
    stderr += text;
  });
  await eventually(
    async () => stderr,
    (text) => text.includes('web3: booting'),
    60_000,
  );
  booting.kill('SIGKILL');
  const namespace = await findNamespace(other);
  expect(namespace).toBeDefined();
  const pids = namespace === undefined ? [] : await findLabProcesses(namespace);
  await expect(openLab(other.name)).rejects.toThrow('interrupted');
  await expect(startLab(other, { profile: 'default' })).rejects.toThrow('interrupted');
  expect(await stopLab(other)).toBe(true);
  await expectNothingLeft(pids);
});

it.each([
  ['its folder', () => exists(other.folder)],
  ['its namespace', () => findNamespace(other)],
  ['its SSH settings', () => exists(other.inventory)],
  ['a virtual machine', async () => (await findProcessesUsing(other.folder)).some((line) => line.includes('ubd0'))],
])('removes a partly started lab when `lab up` is interrupted after it has created %s', async (_, isCreated) => {
  const booting = spawn(process.execPath, [CLI, 'lab', 'up', '--name', other.name], { stdio: 'ignore' });
  await vi.waitUntil(isCreated, { interval: 1, timeout: 60_000 });
  const ended = new Promise((done) => booting.on('close', done));
  booting.kill('SIGINT');
  expect(await ended).toBe(130);
  await expectNothingLeft([]);
});

it('reports that a lab is not running', async () => {
  expect(await stopLab(other)).toBe(false);
  await expect(openLab(other.name)).rejects.toThrow(`the lab ${other.name} is not up`);
});

it('refuses a profile that differs from that of the running lab', async () => {
  await expect(startLab(getLabPaths(TEST_LAB), { profile: 'hostile' })).rejects.toThrow(
    'is up with the profile default',
  );
});
