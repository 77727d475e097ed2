/** Upgrades a cluster of each earlier release under load. lb2 comes first, so the two releases also run side by side. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { statusDocument } from '../../src/model/status/status-json-output.ts';
import { getMacAddress } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import type { RELEASED_COMMITS } from '../compatibility/released.ts';
import { buildReleasedLvsctl } from '../compatibility/released-package.ts';
import { readWithDefaultTiming } from '../example-text.ts';
import { LVSCTL } from '../scenarios/lvsctl-process.ts';
import { Terminal } from '../scenarios/terminal.ts';
import {
  findArpResponders,
  findVipOwners,
  findVrrpPid,
  lvsctl,
  sendRequests,
  sh,
  withoutVrrpRestart,
} from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { buildNextVersion } from './next-version.ts';
import { openConnections } from './scale-out/steps.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ machines: ['lb1', 'lb2', 'web1', 'web2'] });
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const REQUEST_TIMEOUT_MS = 5_000;
const CONNECTIONS = 20;
const CLIENT = '10.77.1.254';
const TOPOLOGY = readWithDefaultTiming('dr');
const folder = mkdtempSync(join(tmpdir(), 'mixed-'));
const path = join(folder, 'topology.yaml');
writeFileSync(path, TOPOLOGY);
afterAll(() => rmSync(folder, { recursive: true }));

beforeAll(() => installMixedPair('0.1.0'), 900_000);

function runProgram(program: string, ...args: string[]) {
  return execa(program, [...args, '-t', path, '-i', lab().paths.inventory], { stdin: 'ignore' });
}

async function runReleased(release: keyof typeof RELEASED_COMMITS, ...args: string[]) {
  await runProgram(await buildReleasedLvsctl(release), ...args);
}

async function installMixedPair(release: keyof typeof RELEASED_COMMITS) {
  await runReleased(release, 'apply', '--yes');
  await succeed('apply', '--yes', '--limit', 'lb2');
}

/** Runs a command that must succeed, and returns its JSON output. */
async function succeed(...args: string[]) {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), [...args, '-t', path, '--json']);
  expect(exitCode, stdout + stderr).toBe(0);
  return JSON.parse(stdout);
}

async function upgradeMaster() {
  const [pid, countLost] = [await findVrrpPid(lab(), 'lb1'), await openConnections(lab(), CONNECTIONS, 2, URL)];
  await withoutFailedRequests(lab(), [URL], () => withoutVrrpRestart(lab(), 'lb1', () => succeed('apply', '--yes')));
  expect([await countLost(), await findVipOwners(lab(), VIP)]).toEqual([0, ['lb1']]);
  expect(await findVrrpPid(lab(), 'lb1')).not.toBe(pid);
}

/** Returns the exit code of a plan, and whether it warns of a postponed restart. */
async function readPlan() {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), ['plan', path]);
  return { exitCode, isPostponed: (stdout + stderr).includes('lvs-vrrp.service keeps its old systemd settings') };
}

async function expectLosslessFailovers(release: string) {
  const { directors } = statusDocument.parse(await succeed('status'));
  expect(directors).toMatchObject([
    { director: 'lb1', state: { version: release } },
    { director: 'lb2', state: { version: expect.not.stringContaining(release) } },
  ]);
  expect(await findVipOwners(lab(), VIP)).toEqual(['lb1']);
  const requests = startRequests(lab(), URL, { timeoutMs: REQUEST_TIMEOUT_MS, intervalMs: 20, freshSource: true });
  const held = startLongLivedConnections(lab(), URL, { connections: CONNECTIONS, freshSource: true });
  try {
    await requests.until(({ succeeded }) => succeeded > 50, 30_000);
    await held.until(({ held: open }) => open.length === CONNECTIONS, 30_000);
    for (const to of ['lb2', 'lb1'] as const) {
      expect(await succeed('failover', '--to', to)).toMatchObject({
        moves: [{ to, outcome: 'done', left: 0 }],
        verification: { passed: true },
      });
      const movedMs = Date.now();
      await requests.until(({ lastSuccessMs }) => lastSuccessMs > movedMs + 1_000, 30_000);
      expect(await findVipOwners(lab(), VIP)).toEqual([to]);
      expect(await findArpResponders(lab(), VIP)).toEqual([getMacAddress(to, 'front')]);
    }
  } finally {
    const [{ causes }, { cutConnections }] = await Promise.all([requests.stop(), held.stop()]);
    expect.soft({ causes, cutConnections }).toEqual({ causes: {}, cutConnections: 0 });
  }
}

it('a pair of release 0.1.0 and this release fails over both ways without losing a request or a connection', () =>
  expectLosslessFailovers('0.1.0'));

it('release 0.1.0 ends a timed weight, exchanges drains beside a block, and gets the block with its upgrade', async () => {
  const split = () => sendRequests(lab(), URL, 6);
  const readStates = async () => statusDocument.parse(await succeed('status')).directors.map(({ state }) => state);
  const listDrained = async () =>
    (await readStates()).map((state) => state?.overrides.map(({ realserver }) => realserver));
  expect(await lvsctl(lab(), ['block', '10.77.1.201', '-t', path])).toMatchObject({
    exitCode: 2,
    stdout: expect.stringContaining('is blocked on lb2 only'),
    stderr: expect.stringContaining('lb1: lvs-agent 0.1.0 cannot block clients'),
  });
  expect(await succeed('status')).toMatchObject({
    alarms: [expect.stringContaining('0.1.0 cannot block clients')],
    verification: { findings: [{ code: 'state.blocks_unsupported', director: 'lb1' }] },
  });
  await sh(lab(), 'lb2', 'lvs-agent ctl drain web1');
  await expect.poll(listDrained, { timeout: 10_000 }).toEqual([['web1'], ['web1']]);
  await sh(lab(), 'lb1', 'lvs-agent ctl undrain web1');
  await expect.poll(listDrained, { timeout: 10_000 }).toEqual([[], []]);

  await succeed('weight', 'web1', '4', '--for', '10s');
  expect(await split()).toEqual({ web1: 4, web2: 2 });
  await expect.poll(split, { timeout: 20_000 }).toEqual({ web1: 2, web2: 4 });

  await upgradeMaster();
  const blocks = { entries: [{ network: '10.77.1.201' }], inSync: true };
  await expect.poll(readStates, { timeout: 10_000 }).toMatchObject([{ blocks }, { blocks }]);
  await succeed('unblock', '--all');
});

it('the upgraded MASTER gets the new settings of lvs-vrrp when it is BACKUP', async () => {
  const readSandbox = () =>
    sh(lab(), 'lb1', 'grep ^Seccomp_filters /proc/$(systemctl show -P MainPID lvs-vrrp)/status');
  const before = await readSandbox();
  expect(await readPlan()).toEqual({ exitCode: 0, isPostponed: true });
  await succeed('failover', '--to', 'lb2');
  expect(await readPlan()).toEqual({ exitCode: 2, isPostponed: false });
  await withoutFailedRequests(lab(), [URL], () => succeed('apply', '--yes'));
  expect(await readPlan()).toEqual({ exitCode: 0, isPostponed: false });
  expect(await readSandbox()).not.toBe(before);
});

describe.each(['0.6.0', '0.17.0', '0.27.0'] as const)('release %s and this release', (release) => {
  const readStored = async () => ({
    directors: (await succeed('status')).directors.map(({ state }) => [state.overrides, state.blocks.entries]),
    history: (await succeed('history')).entries,
  });

  beforeAll(async () => {
    await succeed('destroy', '--yes');
    writeFileSync(path, TOPOLOGY.replace('weight: 2', 'weight: 5'));
    await runReleased(release, 'apply', '--yes');
    writeFileSync(path, TOPOLOGY);
    await installMixedPair(release);
  }, 900_000);

  it('fail over both ways', () => expectLosslessFailovers(release));

  it('are both in top, which says what the older agent lacks', async () => {
    const terminal = new Terminal();
    onTestFinished(() => terminal.close());
    await terminal.open({ columns: 80, rows: 24 });
    await terminal.run(`${LVSCTL} top ${path} -i ${lab().paths.inventory}`);
    for (const [keys, expected] of [
      [[], `lb1 ● live  lb2 ● live.*web1.*The agent on lb1 \\(${release}\\) is too old for the last hour`],
      [['c'], `lb1 +\\? .*lb2 +\\d+% .*lb1: lvs-agent ${release} reports no load`],
      [['l'], 'Log of lb1: lvs-agent.*code='],
      [['1', 'Left'], 'lb1 \\? no record  lb2 ○ past.*web1'],
    ]) {
      await terminal.press(...keys);
      await expect.poll(() => terminal.screen(), { timeout: 60_000 }).toMatch(new RegExp(expected, 's'));
    }
  });

  // Release 0.6.0 has no resync.
  if (release !== '0.6.0')
    it("copy each other's connections, and exchange drains", async () => {
      const held = startLongLivedConnections(lab(), URL, { connections: CONNECTIONS, freshSource: true });
      try {
        await held.until(({ held: open }) => open.length === CONNECTIONS, 30_000);
        for (const [master, backup] of [
          ['lb1', 'lb2'],
          ['lb2', 'lb1'],
        ] as const) {
          const ask = (request: string) =>
            sh(lab(), backup, `curl -sSf --unix-socket /run/lvs-agent/control.sock ${request}`);
          const readState = async () => JSON.parse(await ask('http://agent/v1/state'));
          await ask('-X POST http://agent/v1/resync');
          await expect.poll(readState, { timeout: 30_000 }).toMatchObject({ resync: [{ state: 'complete' }] });
          expect((await readState()).resync[0].copied).toBeGreaterThanOrEqual(CONNECTIONS);
          await sh(lab(), master, 'lvs-agent ctl drain web1');
          await expect.poll(readState, { timeout: 10_000 }).toMatchObject({ overrides: [{ realserver: 'web1' }] });
          await sh(lab(), master, 'lvs-agent ctl undrain web1');
          await expect.poll(readState, { timeout: 10_000 }).toMatchObject({ overrides: [] });
          await succeed('failover', '--to', backup);
        }
      } finally {
        expect.soft((await held.stop()).cutConnections).toBe(0);
      }
    });

  it('keep drains, blocks and the history when the MASTER is upgraded without a restart of lvs-vrrp', async () => {
    await sendRequests(lab(), URL, 6);
    expect(await succeed('drain', 'web1', '--wait', '--timeout', '30s')).toMatchObject({
      realservers: [{ outcome: 'empty', rules: [{ rule: 'sockets' }] }],
    });
    await succeed('block', CLIENT, '--force');
    const before = await readStored();
    expect(before).toMatchObject({
      directors: Array(2).fill([[{ realserver: 'web1' }], [{ network: CLIENT }]]),
      history: [{ id: '2' }, { id: '1' }],
    });
    await upgradeMaster();
    expect(await readPlan()).toEqual({ exitCode: 0, isPostponed: false });
    expect(await readStored()).toMatchObject(before);
    expect(await succeed('status')).toMatchObject({ alarms: [] });
  });

  it('roll back to a generation of the old release, and keep the drain and the block', async () => {
    await withoutFailedRequests(lab(), [URL], () => succeed('rollback', '1', '--yes'));
    expect(await sh(lab(), 'lb1', 'ipvsadm -Sn')).toMatch(/21:80 -g -w 0\n.*22:80 -g -w 5/);
    expect(await sendRequests(lab(), URL, 3, 500)).toEqual({ timeout: 3 });
  });
});

it('the playbook upgrades only the supervisor if the VRRP process has not changed', async () => {
  await succeed('apply', '--yes');
  const program = join(await buildNextVersion(['agent.mjs']), 'bin/lvsctl');
  const playbook = join(import.meta.dirname, '../../playbooks/rolling-agent-upgrade.yaml');
  const readPids = () => Promise.all([findVrrpPid(lab(), 'lb1'), findVrrpPid(lab(), 'lb2')]);
  const readReleases = async () => (await succeed('status')).directors.map(({ state }) => state.release);
  const [pids, [release]] = [await readPids(), await readReleases()];
  await withoutFailedRequests(lab(), [URL], () => runProgram(program, 'play', playbook));
  expect(await readReleases()).not.toContain(release);
  expect([await readPids(), await findVipOwners(lab(), VIP)]).toEqual([pids, ['lb1']]);
});
