/** Tests when an old MASTER gives up its VIPs under steady load. Its time limit is 10 minutes. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { leaveVanishedClients } from '../../vm-lab/vanished-clients.ts';
import { eventually } from '../wait.ts';
import { apply, findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ machines: ['lb1', 'lb2', 'web1', 'web2'] });
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;

async function handOverUntilEnd(from: 'lb1' | 'lb2', topology = topologyPath('dr')) {
  const hasVip = async () => (await sh(lab(), from, 'sleep 1; ip address show dev lo')).includes(VIP);
  const { exitCode, stderr } = await lvsctl(lab(), ['failover', '--no-wait', '-t', topology]);
  expect(exitCode, stderr).toBe(0);
  const startMs = Date.now();
  expect(await hasVip()).toBe(true);
  await eventually(hasVip, (isLameDuck) => !isLameDuck, 300_000);
  console.log(`${from} was a lame duck for ${Math.round((Date.now() - startMs) / 1000)} s`);
  // The entries that the new MASTER has synced are still there.
  expect(Number(await sh(lab(), from, 'grep -c SYNC /proc/net/ip_vs_conn_sync'))).toBeGreaterThan(100);
}

it('ends when its own entries have expired, while the relay still exists', { timeout: 420_000 }, async () => {
  // With the default of 2 minutes, the relay would end first.
  const topology = join(lab().paths.folder, 'short-fin.yaml');
  writeFileSync(topology, `${readFileSync(topologyPath('dr'), 'utf8')}ipvs: { timeouts: { tcp_fin: 20s } }\n`);
  expect((await lvsctl(lab(), ['apply', topology, '--yes'])).exitCode).toBe(0);
  await withoutFailedRequests(lab(), [URL], async () => {
    await handOverUntilEnd('lb1', topology);
    expect(JSON.parse(await sh(lab(), 'lb2', 'lvs-agent ctl status')).relays).toHaveLength(1);
  });
});

it('ends with default timeouts, despite vanished clients and open connections', { timeout: 420_000 }, async () => {
  await apply(lab(), 'dr');
  const held = startLongLivedConnections(lab(), URL, { connections: 20, everyMs: 20_000, freshSource: true });
  try {
    await held.until((report) => report.held.length === 20, 30_000);
    await leaveVanishedClients(lab(), [URL]);
    await withoutFailedRequests(lab(), [URL], () => handOverUntilEnd('lb2'));
  } finally {
    expect.soft((await held.stop()).cutConnections).toBe(0);
  }
});

it('failover does not wait for connections whose close the old MASTER has missed', async () => {
  await apply(lab(), 'dr');
  const [old = 'lb1'] = await findVipOwners(lab(), VIP);
  const successor = old === 'lb1' ? 'lb2' : 'lb1';
  const listOpen = async (director) =>
    (await sh(lab(), director, `awk '$8 == "ESTABLISHED" { print $2 ":" $3 }' /proc/net/ip_vs_conn`)).match(/\S+/g) ??
    [];
  const earlier = new Set([...(await listOpen(old)), ...(await listOpen(successor))]);
  const countOpen = async (director) => (await listOpen(director)).filter((client) => !earlier.has(client)).length;
  const held = startLongLivedConnections(lab(), URL, { connections: 3, freshSource: true });
  // Lost sync messages leave the same entries as two that cross, which a test cannot time.
  const dropSync = (action) => sh(lab(), old, `iptables-legacy ${action} INPUT -p udp --dport 8848 -j DROP`);
  await dropSync('-I');
  try {
    await held.until((report) => report.held.length === 3, 30_000);
    const failover = lvsctl(lab(), ['failover', '--json', '--timeout', '10s', '-t', topologyPath('dr')]);
    await eventually(
      () => findVipOwners(lab(), VIP, [successor]),
      (owners) => owners.length === 1,
      60_000,
    );
    await held.stop();
    const { exitCode, stdout } = await failover;
    expect([exitCode, JSON.parse(stdout).moves[0].left]).toEqual([0, 0]);
    expect([await countOpen(old), await countOpen(successor)]).toEqual([3, 0]);
  } finally {
    await held.stop();
    await dropSync('-D');
  }
});
