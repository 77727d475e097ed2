/**
 * One short case of each everyday operation, in the order of a cluster's life: upgrade from release 0.1.0, maintenance,
 * a killed apply, hand-over and NAT. Each step also checks that its JSON output still has the fields of 0.1.0. The soak has the long versions.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { statusDocument } from '../../src/model/status/status-json-output.ts';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { listJsonFields, openFixtures } from '../compatibility/released.ts';
import { buildReleasedLvsctl } from '../compatibility/released-package.ts';
import { findVipOwners, lvsctl, sendRequests, sh } from './cluster-commands.ts';
import { eventually, labForTests } from './lab-for-tests.ts';
import { withoutFailedRequests } from './steady-load.ts';
import { expectBackupReturns } from './trial-steps.ts';

const { readFixture, readFixtureLines, readJsonFixture } = openFixtures('0.1.0');
const lab = labForTests({ fresh: true });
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

it('returns the BACKUP to its configuration when lvsctl is killed during a bad change', async () => {
  const bad = join(folder, 'typo.yaml');
  const text = await readFile(topologyFile, 'utf8');
  await writeFile(
    bad,
    text.replace('/index.html', '/idnex.html').replace('    mode: dr\n', '$&    fail_open: false\n'),
  );
  await withoutFailedRequests(lab(), [DR_URL, NAT_URL], () =>
    expectBackupReturns(lab(), { good: topologyFile, bad, master: 'lb1', backup: 'lb2' }),
  );
});

it('hands the MASTER role over without losing a request or a connection in DR', async () => {
  const held = startLongLivedConnections(lab(), DR_URL, { connections: 20, freshSource: true });
  try {
    await held.until(({ held: open }) => open.length === 20, 30_000);
    // --no-wait: one stale entry can keep the command waiting for minutes (docs/limitations.md), without affecting clients
    await withoutFailedRequests(lab(), [DR_URL], () =>
      runJson(['failover', '--to', 'lb2', '--yes', '--no-wait'], 'failover.json'),
    );
  } finally {
    expect.soft((await held.stop()).cutConnections).toBe(0);
  }
  expect(await findVipOwners(lab(), DR_VIP)).toEqual(['lb2']);
});

it("serves through NAT, with the realserver's gateway on the new MASTER", async () => {
  expect(await findVipOwners(lab(), '10.77.2.1')).toEqual(['lb2']);
  expect(await sendRequests(lab(), NAT_URL, 10, REQUEST_TIMEOUT_MS)).toEqual({ web3: 10 });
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
