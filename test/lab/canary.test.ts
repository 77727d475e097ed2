/** Tests that a bad change stops at the BACKUP, and that clients are served after every refusal. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { statusDocument } from '../../src/model/status/status-json-output.ts';
import { reboot } from '../../vm-lab/faults.ts';
import { eventually } from '../wait.ts';
import { findForceFlags, findVipOwners, lvsctl, sendRequests, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const BASE = situationPath('cluster/base');
const WRONG_CHECK = situationPath('cluster/wrong-check-path');
const folder = mkdtempSync(join(tmpdir(), 'lvsctl-canary-'));

async function run(exitCode: number, ...args: string[]) {
  const startMs = performance.now();
  const result = await lvsctl(lab(), args);
  const report = `${args.join(' ')} took ${Math.round(performance.now() - startMs)} ms\n${result.stderr}`;
  expect(result.exitCode, `${report}\n${result.stdout}`).toBe(exitCode);
  return result;
}

function writeVariant(change: (base: string) => string): string {
  const path = join(folder, 'topology.yaml');
  writeFileSync(path, change(readFileSync(BASE, 'utf8')));
  return path;
}

const readStatus = async () => statusDocument.parse(JSON.parse((await run(0, 'status', BASE, '--json')).stdout));
const readConfigs = async () => (await readStatus()).directors.map(({ state }) => state?.config);

async function expectBothServe(): Promise<void> {
  expect(await sendRequests(lab(), `http://${VIP}/`, 12)).toEqual({ web1: 6, web2: 6 });
}

/** Applies a bad topology, and expects the refusal to leave the cluster as it was. Returns the messages. */
async function expectRefused(path: string): Promise<string> {
  const before = await readConfigs();
  const { stdout, stderr } = await run(3, 'apply', path, '--yes', '--json');
  expect(JSON.parse(stdout).verification.restored).toEqual(['lb2']);
  expect(await readConfigs()).toEqual(before);
  expect(await findVipOwners(lab(), VIP)).toEqual(['lb1']);
  await expectBothServe();
  return stderr;
}

beforeAll(() => run(0, 'apply', BASE, '--yes'), 600_000);
afterAll(() => rmSync(folder, { recursive: true }));

it('undoes a wrong check path on the BACKUP, quotes the 404, and adds no history entry', async () => {
  const readHistory = async () => JSON.parse((await run(0, 'history', BASE, '--json')).stdout).entries;
  const history = await readHistory();
  expect(await expectRefused(WRONG_CHECK)).toContain('404');
  expect(await readHistory()).toEqual(history);
  // The alarms of the restored director last until its checks have passed again.
  const readVerification = async () => (await readStatus()).verification;
  await expect.poll(readVerification, { timeout: 30_000 }).toEqual({ passed: true, findings: [] });
});

it('undoes a wrong check path that an unfinished apply has left on the BACKUP', async () => {
  const before = await readConfigs();
  await run(0, 'apply', WRONG_CHECK, '--yes', ...(await findForceFlags()), '--limit', 'lb2');
  await run(3, 'apply', WRONG_CHECK, '--yes');
  expect(await readConfigs()).toEqual(before);
  await expectBothServe();
});

it('undoes a RIP that belongs to another web server', async () => {
  expect(await expectRefused(writeVariant((base) => base.replace('10.77.1.22', '10.77.1.23')))).toContain('web2');
});

it('only warns about a new service whose application is not running', async () => {
  const api = '  api: { listen: 10.77.1.100:81, mode: dr, scheduler: rr, checks: [{ tcp: 81 }] }\n';
  const { stderr } = await run(
    0,
    'apply',
    writeVariant((base) => base + api),
    '--yes',
  );
  expect(stderr).toContain('warning: service api has no healthy realserver');
  await run(0, 'apply', BASE, '--yes');
});

it('refuses a failover to a director whose weights are all 0, and accepts the repair', async () => {
  const forceFlags = await findForceFlags();
  // A release without --force does not verify the change either, so it exits with 0.
  await run(forceFlags.length > 0 ? 2 : 0, 'apply', WRONG_CHECK, '--yes', ...forceFlags);
  await sh(lab(), 'lb2', 'sync');
  await reboot(lab(), 'lb2');
  const readVerdicts = async () => (await readStatus()).directors[1]?.state?.checks.map(({ verdict }) => verdict);
  await eventually(readVerdicts, (verdicts) => verdicts?.join() === 'down,down', 60_000);
  expect((await run(3, 'failover', '--to', 'lb2', '-t', WRONG_CHECK)).stderr).toMatch(/lb2 cannot serve.*404/);
  await expectBothServe();
  await run(0, 'apply', BASE, '--yes');
  await expectBothServe();
});
