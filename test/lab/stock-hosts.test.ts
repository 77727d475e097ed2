/** Tests two directors on Debian 13's own kernel, with firewalld and NetworkManager in their default settings. */
// @module-tag alone
import { beforeAll, describe, expect, it } from 'vitest';
import { reboot } from '../../vm-lab/faults.ts';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { DOWNLOAD_BYTES, downloadOverNarrowPath } from './narrow-path.ts';
import {
  expectAllModesToServe,
  expectEmptyPlan,
  FAR_CLIENT,
  listTraces,
  STOCK_TIMEOUT_MS,
  STOCK_URLS,
  succeed,
  writeVariant,
} from './stock-cluster.ts';

const MACHINES = ['lb1', 'lb2', 'web1'] as const;
const lab = labForTests({ backend: 'qemu', profile: 'stock', machines: MACHINES });
const TOPOLOGY = situationPath('stock/all-modes');
const CONNECTIONS = 5;

let tracesBefore: string[][] = [];

beforeAll(async () => {
  tracesBefore = await listTraces(lab(), MACHINES);
}, STOCK_TIMEOUT_MS);

const findMaster = async () => (await findVipOwners(lab(), '10.77.1.100')).join();

/** Moves the VIPs to the other director while DR and NAT connections are open. */
async function expectLosslessFailover(topology = TOPOLOGY, urls = [STOCK_URLS.dr, STOCK_URLS.nat]) {
  const to = (await findMaster()) === 'lb1' ? 'lb2' : 'lb1';
  const plan = { connections: CONNECTIONS, everyMs: 3_000, patienceMs: 60_000, freshSource: true };
  const loads = urls.map((url) => startLongLivedConnections(lab(), url, plan));
  try {
    await Promise.all(loads.map((load) => load.until(({ held }) => held.length === CONNECTIONS, 120_000)));
    await succeed(lab(), 'failover', '-t', topology, '--to', to, '--no-wait');
    expect(await findMaster()).toBe(to);
    await expectAllModesToServe(lab());
  } finally {
    const reports = await Promise.all(loads.map((load) => load.stop()));
    expect.soft(reports.map(({ cutConnections }) => cutConnections)).toEqual(urls.map(() => 0));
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

  it('does so after firewall-cmd --reload and nmcli con up', async () => {
    // Three emulated machines that reload at once can exceed the timeout of D-Bus.
    for (const machine of MACHINES) await sh(lab(), machine, 'firewall-cmd --reload');
    await expectAllModesToServe(lab());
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

  it('blocks a client with nftables', async () => {
    const request = (url: string) =>
      sh(lab(), 'client', `curl -s -m 5 --interface ${FAR_CLIENT} ${url} || echo blocked`);
    await succeed(lab(), 'block', FAR_CLIENT, '-t', TOPOLOGY);
    expect(await sh(lab(), await findMaster(), 'nft list table inet lvs_agent_block')).toContain(FAR_CLIENT);
    expect(await Promise.all(Object.values(STOCK_URLS).map(request))).toEqual(Array(4).fill('blocked'));
    await succeed(lab(), 'unblock', FAR_CLIENT, '-t', TOPOLOGY);
    await expectAllModesToServe(lab());
  });

  it('translates sources with nftables on the VIP of a DR service, and passes large answers of both', async () => {
    const service =
      '{ listen: 10.77.1.100:81, mode: nat, source_nat: 10.77.2.1, realservers: [{ name: web1, port: 80 }] }';
    const topology = writeVariant(TOPOLOGY, `  translated: ${service}\n`);
    await succeed(lab(), 'apply', topology, '--yes');
    await expectEmptyPlan(lab(), topology);
    expect(await sh(lab(), await findMaster(), 'nft list ruleset')).toContain('snat to 10.77.2.1');
    for (const url of ['http://10.77.1.100:81/', ...Object.values(STOCK_URLS)])
      expect.soft(await downloadOverNarrowPath(lab(), url), url).toBe(DOWNLOAD_BYTES);
    await expectLosslessFailover(topology, [STOCK_URLS.dr, STOCK_URLS.marked]);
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
