/** Tests a network that returns the directors' own multicast to them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { reflectMulticast } from '../../vm-lab/faults.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests();
const URL = 'http://10.77.1.100/';
const DIRECTORS = ['lb1', 'lb2'] as const;
const folder = mkdtempSync(join(tmpdir(), 'lvsctl-reflecting-'));
const topology = join(folder, 'topology.yaml');

async function expectSuccess(...args: string[]) {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), [...args, '-t', topology]);
  expect(exitCode, stdout + stderr).toBe(0);
  return stdout;
}

beforeAll(async () => {
  writeFileSync(topology, readFileSync(topologyPath('dr')));
  await expectSuccess('apply', '--yes');
});
beforeEach(async () => {
  for (const director of DIRECTORS) await reflectMulticast(lab(), director, 'front');
});
afterAll(() => rmSync(folder, { recursive: true }));

/** The last sync message can be 3 s late. */
const expectNoOpenEntry = () =>
  eventually(
    () => Promise.all(DIRECTORS.map((director) => sh(lab(), director, 'grep ESTABLISHED /proc/net/ip_vs_conn || :'))),
    (entries) => entries.every((text) => text === ''),
    20_000,
  );

it('maintains the realservers twice in a row, and leaves no entry open', { timeout: 600_000 }, async () => {
  await withoutFailedRequests(lab(), [URL], async () => {
    for (let round = 0; round < 2; round++)
      await expectSuccess('maintain', 'web1', 'web2', '--run', 'systemctl restart nginx');
  });
  await expectNoOpenEntry();
});

it('leaves no entry open after repeated path verifications', async () => {
  const verify = 'curl -sf --unix-socket /run/lvs-agent/control.sock http://agent/v1/probe -d {}';
  await withoutFailedRequests(lab(), [URL], async () => {
    for (let round = 0; round < 30; round++) expect(await sh(lab(), 'lb1', verify)).toContain('passed');
  });
  await expectNoOpenEntry();
});

it('hands over with multicast advertisements and a permanent accept_local', async () => {
  const text = readFileSync(topologyPath('dr'), 'utf8');
  writeFileSync(
    topology,
    text.replace('status: 200', 'via: vip').replace('vrid: 51', 'vrid: 51\n    transport: multicast'),
  );
  await expectSuccess('apply', '--yes');
  const [master] = await findVipOwners(lab(), '10.77.1.100');
  await withoutFailedRequests(lab(), [URL], () => expectSuccess('failover', '--no-wait'));
  expect(await findVipOwners(lab(), '10.77.1.100')).toEqual(DIRECTORS.filter((name) => name !== master));
  expect(JSON.parse(await expectSuccess('status', '--json')).alarms).toEqual([]);
});
