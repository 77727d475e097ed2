/** Upgrades and operates a cluster of release 0.1.0. Each command's JSON output must still have the fields of 0.1.0. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { statusDocument } from '../../src/model/status/status-json-output.ts';
import { listJsonFields, openFixtures } from '../compatibility/released.ts';
import { buildReleasedLvsctl } from '../compatibility/released-package.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sendRequests, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { withoutFailedRequests } from './steady-load.ts';

const { readFixture, readFixtureLines, readJsonFixture } = openFixtures('0.1.0');
const lab = labForTests();
const DR_VIP = '10.77.1.100';
const DR_URL = `http://${DR_VIP}/`;
const NAT_URL = 'http://10.77.1.101:8080/';
const REQUEST_TIMEOUT_MS = 5_000;

let folder = '';
let topologyFile = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-operations-'));
  topologyFile = join(folder, 'topology.yaml');
  // without persistence, the requests of one client show the weights
  const text = readFixture('topology.yaml').replace('    persistence: 10m\n', '');
  await writeFile(topologyFile, text);
  const released = await buildReleasedLvsctl();
  const options = ['-t', topologyFile, '-i', lab().paths.inventory];
  await execa(released, ['apply', '--yes', ...options]);
  await execa(released, ['drain', 'web1', '--service', 'tunnelled', '--reason', 'set by 0.1.0', ...options]);
}, 600_000);

afterAll(() => rm(folder, { recursive: true, force: true }));

/** Runs a command with --json, and requires the exit code and every field that 0.1.0 printed in `fixture`. */
async function runJson(args: string[], fixture: string, exitCodes = [0]) {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), [...args, '-t', topologyFile, '--json']);
  expect(exitCodes, stdout + stderr).toContain(exitCode);
  const document = JSON.parse(stdout);
  expect(listJsonFields(document)).toEqual(expect.arrayContaining(listJsonFields(readJsonFixture(`cli/${fixture}`))));
  return document;
}

async function readStates() {
  const { stdout } = await lvsctl(lab(), ['status', topologyFile, '--json']);
  return statusDocument.parse(JSON.parse(stdout)).directors.map(({ state }) => state!);
}

it('upgrades a cluster of release 0.1.0 under load, and keeps its roles and its drain', async () => {
  const before = await readStates();
  expect(before.map(({ version }) => version)).toEqual(['0.1.0', '0.1.0']);
  await runJson(['plan'], 'plan.json', [2]);
  await withoutFailedRequests(lab(), [DR_URL], () => runJson(['apply', '--yes'], 'apply.json'));
  for (const [index, { version, overrides, vrrp }] of (await readStates()).entries()) {
    expect(version).not.toBe('0.1.0');
    expect(overrides).toMatchObject([{ realserver: 'web1', service: 'tunnelled', weight: 0, reason: 'set by 0.1.0' }]);
    expect(vrrp.instances.map(({ state }) => state)).toEqual(before[index]!.vrrp.instances.map(({ state }) => state));
  }
  expect(await sendRequests(lab(), 'http://10.77.1.102/', 6, REQUEST_TIMEOUT_MS)).toEqual({ web2: 6 });
  expect(await sendRequests(lab(), NAT_URL, 6, REQUEST_TIMEOUT_MS)).toEqual({ web3: 6 });
  await runJson(['undrain', 'web1', '--service', 'tunnelled'], 'undrain.json');
  expect((await lvsctl(lab(), ['plan', topologyFile])).exitCode).toBe(0);
});

it('keeps a realserver drained after a failed maintenance, and returns it to service after a good one', async () => {
  await withoutFailedRequests(lab(), [DR_URL], async () => {
    const { drained } = await runJson(['maintain', 'web2', '--run', 'exit 3'], 'maintain.json', [2]);
    expect(drained).toMatchObject([{ realserver: 'web2' }]);
    const command = 'systemctl restart nginx && touch /run/maintained';
    const { exitCode, stderr } = await lvsctl(lab(), ['maintain', 'web2', '--run', command, '-t', topologyFile]);
    expect(exitCode, stderr).toBe(0);
  });
  expect(await sh(lab(), 'web2', 'ls /run/maintained')).toContain('/run/maintained');
  await eventually(
    () => sendRequests(lab(), DR_URL, 6, REQUEST_TIMEOUT_MS),
    (counts) => counts['web1'] === 2 && counts['web2'] === 4,
    30_000,
  );
});

it('keeps the JSON fields of the remaining commands', async () => {
  await runJson(['validate'], 'validate.json');
  await runJson(['drain', 'web2', '--service', 'tunnelled'], 'drain.json');
  await runJson(['doctor'], 'doctor.json', [0, 2]);
  await runJson(['migrate', 'lb1', '--check'], 'migrate.json');
  await runJson(['destroy', '--check'], 'destroy.json', [0, 2]);

  const playbook = join(folder, 'play.yaml');
  await writeFile(playbook, '- hosts: web1\n  gather_facts: false\n  tasks:\n    - command: "true"\n');
  const { stdout } = await lvsctl(lab(), ['play', playbook, '-t', topologyFile, '--json']);
  const listFields = (lines: string[]) => listJsonFields(lines.map((line) => JSON.parse(line)));
  expect(listFields(stdout.split('\n'))).toEqual(expect.arrayContaining(listFields(readFixtureLines('cli/play.json'))));
});
