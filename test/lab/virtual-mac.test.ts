/**
 * Tests a service with a virtual MAC: what apply sets up, what clients learn through ARP, failover, and the return to
 * normal MACs.
 */
// @module-tag alone
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runScript } from '../../vm-lab/exec.ts';
import { powerOff } from '../../vm-lab/faults.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import {
  apply,
  findArpResponders,
  findVipOwners,
  findVrrpPid,
  lvsctl,
  sendRequests,
  sh,
  topologyPath,
} from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const VIP = '10.77.1.100';
const MAC = '00:00:5e:00:01:33';
const URL = `http://${VIP}/`;
/** The master_down interval of lb2, with 1 s advertisements and priority 100 (RFC 9568 section 6.1). */
const MASTER_DOWN_MS = 3000 + ((256 - 100) / 256) * 1000;
const TOLERANCE_MS = 50;
const lab = labForTests();
const folder = mkdtempSync(join(tmpdir(), 'virtual-mac-'));
const file = join(folder, 'topology.yaml');

beforeAll(async () => {
  const plain = readFileSync(topologyPath('dr'), 'utf8');
  writeFileSync(file, plain.replace('    vrid: 51\n', '    vrid: 51\n    virtual_mac: { enabled: true }\n'));
  // As on some distributions: udev applies this setting to every new interface.
  for (const machine of ['lb1', 'lb2'] as const)
    await runScript(lab(), machine, "echo 'net.ipv4.conf.*.rp_filter = 1' >/etc/sysctl.d/50-strict.conf");
  const { exitCode, stdout, stderr } = await lvsctl(lab(), ['apply', file, '--yes']);
  if (exitCode !== 0) throw new Error(`apply exited with code ${exitCode}\n${stdout}\n${stderr}`);
});
afterAll(() => rmSync(folder, { recursive: true }));

const readNeighbourEntry = (): Promise<string> => sh(lab(), 'client', `ip neigh show ${VIP} dev eth1`);

async function waitForMaster(): Promise<string> {
  const { owners } = await eventually(
    async () => ({ owners: await findVipOwners(lab(), VIP), answers: await sendRequests(lab(), URL, 6) }),
    ({ owners: found, answers }) =>
      found.length === 1 && answers['web1'] !== undefined && answers['web2'] !== undefined,
    60_000,
  );
  return owners[0] ?? '';
}

describe('a service with a virtual MAC', () => {
  it('answers ARP only with that MAC, and a second plan has nothing to change', async () => {
    const master = await waitForMaster();
    expect(await findArpResponders(lab(), VIP)).toEqual([MAC]);
    expect(await sh(lab(), 'lb1', 'ip -o addr show dev vrrp.51')).toEqual(
      master === 'lb1' ? expect.stringContaining(VIP) : '',
    );
    expect(Object.keys(await sendRequests(lab(), URL, 20)).sort()).toEqual(['web1', 'web2']);
    expect(await readNeighbourEntry()).toContain(MAC);
    for (const machine of ['lb1', 'lb2'] as const) {
      const values = await sh(
        lab(),
        machine,
        'sysctl -n net.ipv4.conf.vrrp/51.rp_filter net.ipv6.conf.vrrp/51.accept_ra',
      );
      expect([machine, values]).toEqual([machine, '2\n0']);
    }
    const { exitCode, stdout } = await lvsctl(lab(), ['plan', file]);
    expect([exitCode, stdout]).toEqual([0, expect.any(String)]);
    const { stdout: status } = await lvsctl(lab(), ['status', file]);
    expect(status).toContain(`${VIP} (vrrp.51, ${MAC})`);
  });

  it('survives the death of the VRRP process: no failed request, no cut connection', async () => {
    const master = (await waitForMaster()) as 'lb1' | 'lb2';
    const requests = startRequests(lab(), URL, { timeoutMs: 2000, freshSource: true });
    const held = startLongLivedConnections(lab(), URL, {
      connections: 10,
      downloads: 2,
      downloadPath: '/slow',
      freshSource: true,
    });
    await requests.until(({ succeeded }) => succeeded > 50, 20_000);
    const pid = await findVrrpPid(lab(), master);
    await runScript(lab(), master, `kill -9 ${pid}`);
    const killedMs = Date.now();
    // If the BACKUP were going to take over, it would have done so by then.
    await requests.until(({ endedMs }) => endedMs > killedMs + MASTER_DOWN_MS + 1_000, 30_000);
    expect((await requests.stop()).causes).toEqual({});
    const { cutConnections, cutDownloads } = await held.stop();
    expect({ cutConnections, cutDownloads }).toEqual({ cutConnections: 0, cutDownloads: 0 });
    expect(await findVipOwners(lab(), VIP)).toEqual([master]);
  });

  it('fails over within master_down when the MASTER loses power, and clients keep their ARP entry', async () => {
    const master = (await waitForMaster()) as 'lb1' | 'lb2';
    const requests = startRequests(lab(), URL, { freshSource: true });
    await requests.until(({ succeeded }) => succeeded > 100, 20_000);
    expect(await readNeighbourEntry()).toContain(MAC);
    await powerOff(lab(), master);
    const offMs = Date.now();
    await requests.until(({ lastSuccessMs }) => lastSuccessMs > offMs + 1000, 30_000);
    const { longestGap, latestBeginMs } = await requests.stop();
    console.log(`longest gap ${Math.round(longestGap.ms)} ms, master_down ${Math.round(MASTER_DOWN_MS)} ms`);
    expect(longestGap.ms).toBeLessThanOrEqual(MASTER_DOWN_MS + TOLERANCE_MS + latestBeginMs);
    expect(await readNeighbourEntry()).toContain(MAC);
    expect(await findArpResponders(lab(), VIP)).toEqual([MAC]);
  });

  it('removes its interface when the agent is stopped, and its sysctls when virtual_mac is disabled', async () => {
    const master = (await waitForMaster()) as 'lb1' | 'lb2';
    await runScript(lab(), master, 'systemctl stop lvs-agent');
    await eventually(
      () => sh(lab(), master, 'ip -o link show type macvlan'),
      (links) => links === '',
    );
    // The other director may have just booted and still be waiting for its first check results.
    await eventually(
      () => findArpResponders(lab(), VIP),
      (macs) => macs.join() === MAC,
      30_000,
    );
    await runScript(lab(), master, 'systemctl start lvs-agent');
    await waitForMaster();
    await apply(lab(), 'dr');
    await waitForMaster();
    for (const machine of ['lb1', 'lb2'] as const) {
      await runScript(lab(), machine, 'rm /etc/sysctl.d/50-strict.conf');
      expect(await sh(lab(), machine, 'ip -o link show type macvlan')).toBe('');
      expect(await sh(lab(), machine, 'sysctl -n net.ipv4.conf.eth1.arp_ignore net.ipv4.conf.eth1.arp_announce')).toBe(
        '0\n0',
      );
    }
    expect(await findArpResponders(lab(), VIP)).not.toContain(MAC);
  });
});
