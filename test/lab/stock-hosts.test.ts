/** Tests two directors on Debian 13's own kernel, with firewalld and NetworkManager in their default settings. */
import { beforeAll, describe, expect, it } from 'vitest';
import { reboot } from '../../vm-lab/faults.ts';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { findVipOwners, sh, situationPath } from './cluster-commands.ts';
import { eventually, labForTests } from './lab-for-tests.ts';
import {
  expectAllModesToServe,
  expectEmptyPlan,
  listTraces,
  STOCK_TIMEOUT_MS,
  STOCK_URLS,
  succeed,
} from './stock-cluster.ts';

const MACHINES = ['lb1', 'lb2', 'web1'] as const;
const lab = labForTests({ fresh: true, backend: 'qemu', profile: 'stock', machines: MACHINES });
const TOPOLOGY = situationPath('stock/all-modes');
const CONNECTIONS = 5;

let tracesBefore: string[][] = [];

beforeAll(async () => {
  tracesBefore = await listTraces(lab(), MACHINES);
}, STOCK_TIMEOUT_MS);

const findMaster = async () => (await findVipOwners(lab(), '10.77.1.100')).join();

/** Moves the VIPs to the other director while DR and NAT connections are open. */
async function expectLosslessFailover() {
  const to = (await findMaster()) === 'lb1' ? 'lb2' : 'lb1';
  const plan = { connections: CONNECTIONS, everyMs: 3_000, patienceMs: 60_000, freshSource: true };
  const loads = [STOCK_URLS.dr, STOCK_URLS.nat].map((url) => startLongLivedConnections(lab(), url, plan));
  try {
    await Promise.all(loads.map((load) => load.until(({ held }) => held.length === CONNECTIONS, 120_000)));
    await succeed(lab(), 'failover', '-t', TOPOLOGY, '--to', to, '--no-wait');
    expect(await findMaster()).toBe(to);
    await expectAllModesToServe(lab());
  } finally {
    const reports = await Promise.all(loads.map((load) => load.stop()));
    expect.soft(reports.map(({ cutConnections }) => cutConnections)).toEqual([0, 0]);
  }
}

async function expectToRecover() {
  await expectAllModesToServe(lab());
  await expectEmptyPlan(lab(), TOPOLOGY);
  await expectLosslessFailover();
}

describe('a cluster of stock hosts', { timeout: STOCK_TIMEOUT_MS }, () => {
  it('serves in every mode and fails over', async () => {
    await succeed(lab(), 'apply', TOPOLOGY, '--yes');
    await expectToRecover();
  });

  it('does so after firewall-cmd --reload', async () => {
    await Promise.all(MACHINES.map((machine) => sh(lab(), machine, 'firewall-cmd --reload')));
    await expectToRecover();
  });

  it('does so after nmcli con up', async () => {
    for (const machine of MACHINES) await sh(lab(), machine, 'nmcli con up front; nmcli con up back');
    await expectToRecover();
  });

  it('restores the marks after nft flush ruleset, and logs an event', async () => {
    await sh(lab(), 'lb1', 'nft flush ruleset');
    const readMarks = () => sh(lab(), 'lb1', 'nft list table inet lvs_agent || :');
    await eventually(readMarks, (rules) => rules.includes('10.77.1.105'), 60_000);
    expect(await succeed(lab(), 'events', TOPOLOGY, '--json')).toContain('ipvs.marks_restored');
  });

  it('does so after all hosts have rebooted', async () => {
    await Promise.all(MACHINES.map((machine) => reboot(lab(), machine)));
    await expectToRecover();
  });

  it('warns that Debian 13 does not read the default file of the sysctl module', async () => {
    const output = await succeed(lab(), 'play', situationPath('stock/sysctl-play'), '-t', TOPOLOGY);
    expect(output).toContain('does not read /etc/sysctl.conf at boot');
  });

  it('is removed without a trace by destroy', async () => {
    await succeed(lab(), 'destroy', TOPOLOGY, '--yes');
    expect(await listTraces(lab(), MACHINES)).toEqual(tracesBefore);
  });
});
