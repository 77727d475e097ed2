/** Tests that the BACKUP keeps its copies of connections that have little traffic and outlive the IPVS timeout. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { powerOff } from '../../vm-lab/faults.ts';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIPS = { dr: '10.77.1.100', nat: '10.77.1.101' };
const CONNECTIONS = 300;
/** With one request every 6 s, nine responses take 48 s and fewer than 50 packets. The IPVS timeout is 30 s. */
const RESPONSES = 9;

it('0 of 300 quiet connections older than the IPVS timeout are lost in a crash, in DR and NAT', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-quiet-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const topology = join(folder, 'topology.yaml');
  const base = await readFile(situationPath('data-path/base'), 'utf8');
  await writeFile(topology, base.replace('{ tcp_fin: 5s, udp: 5s }', '{ tcp: 30s }'));
  const applied = await lvsctl(lab(), ['apply', topology, '--yes']);
  expect(applied.exitCode, applied.stdout + applied.stderr).toBe(0);
  const waitForMaster = (master: 'lb1' | 'lb2', among?: readonly 'lb2'[]) =>
    eventually(
      () => Promise.all(Object.values(VIPS).map((vip) => findVipOwners(lab(), vip, among))),
      (owners) => owners.every((found) => found.join() === master),
      60_000,
    );
  await waitForMaster('lb1');

  const plan = { connections: CONNECTIONS, everyMs: 6_000, patienceMs: 60_000, freshSource: true };
  const loads = Object.values(VIPS).map((vip) => startLongLivedConnections(lab(), `http://${vip}/`, plan));
  for (const load of loads)
    await load.until(
      ({ held }) => held.length === CONNECTIONS && held.every(({ received, cut }) => received >= RESPONSES || cut),
      120_000,
    );
  console.log(`copies on the BACKUP: ${await sh(lab(), 'lb2', 'grep -c ESTABLISHED /proc/net/ip_vs_conn || :')}`);
  await powerOff(lab(), 'lb1');
  await waitForMaster('lb2', ['lb2']);

  const [dr, nat] = await Promise.all(loads.map((load) => load.stop()));
  console.log(`first cuts: ${JSON.stringify([dr, nat].map(({ held }) => held.find(({ cut }) => cut)))}`);
  expect({ dr: dr.cutConnections, nat: nat.cutConnections }).toEqual({ dr: 0, nat: 0 });
});
