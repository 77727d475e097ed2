/** Upgrades a cluster that release 0.6.0 has applied and operated, while clients use it. */
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { statusDocument } from '../../src/model/status/status-json-output.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { buildReleasedLvsctl } from '../compatibility/released-package.ts';
import { lvsctl, sendRequests, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ fresh: true });
const URL = 'http://10.77.1.100/';
const BLOCKED = '10.77.1.254';
const CONNECTIONS = 20;
/** Only the first of the two has web3. */
const [FIRST, SECOND] = [situationPath('cluster/newer-copy'), situationPath('cluster/base')];
let released = '';

function runReleased(...args: string[]) {
  return execa(released, [...args, '-i', lab().paths.inventory], { stdin: 'ignore' });
}

async function succeed(...args: string[]) {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), [...args, '-t', SECOND, '--json']);
  expect(exitCode, stdout + stderr).toBe(0);
  return JSON.parse(stdout);
}

async function readDirectors() {
  const { directors } = statusDocument.parse(await succeed('status'));
  return directors.map(({ state }) => ({ overrides: state?.overrides, blocks: state?.blocks?.entries }));
}

async function listServers() {
  const { servers, causes } = await startRequests(lab(), URL, { count: 30, timeoutMs: 2_000, freshSource: true })
    .report;
  return [...Object.keys(servers), ...Object.keys(causes)].sort();
}

/** Runs `work` under new and long connections, none of which may fail. */
async function underLoad(work: () => Promise<unknown>) {
  const held = startLongLivedConnections(lab(), URL, { connections: CONNECTIONS, downloads: 2, freshSource: true });
  try {
    await held.until(({ held: open }) => open.length >= CONNECTIONS, 30_000);
    await withoutFailedRequests(lab(), [URL], work);
  } finally {
    expect.soft((await held.stop()).cutConnections).toBe(0);
  }
}

async function expectBlock() {
  expect(await sendRequests(lab(), URL, 3, 500)).toEqual({ timeout: 3 });
}

beforeAll(async () => {
  released = await buildReleasedLvsctl('0.6.0');
  for (const topology of [FIRST, SECOND]) await runReleased('apply', topology, '--yes');
  await runReleased('drain', 'web1', '--reason', 'new disk', '-t', SECOND);
  await runReleased('block', BLOCKED, '--force', '--reason', 'scanner', '-t', SECOND);
}, 900_000);

it('the upgrade loses no request, connection, drain, block or history entry', async () => {
  const before = await readDirectors();
  const stored = { overrides: [{ realserver: 'web1', reason: 'new disk' }], blocks: [{ network: BLOCKED }] };
  expect(before).toMatchObject([stored, stored]);
  const { entries } = JSON.parse((await runReleased('history', '-t', SECOND, '--json')).stdout);
  expect(entries).toHaveLength(2);

  await underLoad(() => succeed('apply', '--yes'));

  const upgraded = { state: { version: expect.not.stringMatching(/^0\.6\./) } };
  expect(await succeed('status')).toMatchObject({ directors: [upgraded, upgraded], alarms: [] });
  expect(await readDirectors()).toMatchObject(before);
  expect((await succeed('history')).entries).toMatchObject(entries);
  expect(await listServers()).toEqual(['web2']);
  await expectBlock();
});

it('a rollback restores a generation of the old release, and keeps the drain and the block', async () => {
  await underLoad(() => succeed('rollback', '1', '--yes'));
  expect(await listServers()).toEqual(['web2', 'web3']);
  expect((await lvsctl(lab(), ['plan', FIRST])).exitCode).toBe(0);
  await expectBlock();
});
