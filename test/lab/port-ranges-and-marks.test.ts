/**
 * Applies the example topologies for port ranges, FTP with direct routing and an external mark. Each must serve real
 * traffic before and after a failover.
 */

import { beforeAll, beforeEach, expect, it } from 'vitest';
import { startSequentialRequests } from '../../vm-lab/traffic.ts';
import { lvsctl, sendRequests, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import {
  applyEdited,
  buildServerScript,
  DIRECTORS,
  downloadByFtp,
  expectHealthyUnderLoad,
  failOver,
  listServiceRules,
  printDiagnostics,
  runCommand,
  runOnAll,
  startFtpServers,
  WEBS,
  withEdited,
} from './layout-commands.ts';
import { buildUdpEchoScript } from './scheduler-setup.ts';

const lab = labForTests({ machines: [...DIRECTORS, ...WEBS] });
const VIP = '10.77.1.100';
const BALANCED = { web1: 2, web2: 2 };

const request = (endpoint: string) => sendRequests(lab(), `http://${endpoint}/`, 4);

async function sendDatagrams(port: number): Promise<unknown> {
  const target = {
    name: 'udp',
    protocol: 'udp',
    port,
    from: ['10.77.1.254'],
    to: [VIP],
    count: 4,
    isHeld: false,
  } as const;
  const { visits } = await startSequentialRequests(lab(), [target], 2_000).report;
  return visits['udp']?.map(({ server, cause }) => server ?? cause).sort();
}

beforeAll(async () => {
  // These ports lead to nginx: the first and the last port of the range, and the one after it.
  const servers = [30_000, 30_999, 31_000].map((port) =>
    buildServerScript(`port-${port}`, `TCP6-LISTEN:${port},ipv6only=0`, 'exec socat - TCP:127.0.0.1:80'),
  );
  await runOnAll(lab(), WEBS, servers.join(' && '));
}, 60_000);

beforeEach(({ onTestFailed }) => onTestFailed(() => printDiagnostics(lab())));

it('a port range serves its first and last port with one rule, and no port beyond', async () => {
  const applied = await runCommand(lab(), 'apply', 'port-range', '--yes');
  expect(applied).toContain('no check tests a port in the tcp range 30000-30999');
  await runOnAll(lab(), WEBS, buildUdpEchoScript(VIP, [30_500]));
  expect((await listServiceRules(lab(), 'lb1')).match(/--dport 30000:30999 -j MARK/g)).toHaveLength(2);
  expect([await request(`${VIP}:30000`), await request(`${VIP}:30999`)]).toEqual([BALANCED, BALANCED]);
  await expectHealthyUnderLoad(lab(), 'port-range', VIP);
  expect(await request(`${VIP}:31000`)).not.toHaveProperty('web1');
  await expect.poll(() => sendDatagrams(30_500), { timeout: 20_000 }).toEqual(['web1', 'web1', 'web2', 'web2']);
});

it("a drain waits for a client on a port that the operator's topology lacks", async () => {
  const hold = `for port in 40001 40002; do sleep 15 | socat - TCP:${VIP}:30999,sourceport=$port & done; wait`;
  const clients = sh(lab(), 'client', hold);
  await expect.poll(() => sh(lab(), 'web1', 'ss -Htn sport 30999'), { timeout: 10_000 }).toMatch(/:4000[12]/);
  const { exitCode, stderr } = await withEdited(
    'port-range',
    (text) => text.replace(/30000-30999, .*\/udp/, '30000-30500'),
    (path) => lvsctl(lab(), ['drain', 'web1', '--wait', '--timeout', '3s', '-t', path]),
  );
  await runCommand(lab(), 'undrain', 'port-range', 'web1');
  await clients;
  expect({ exitCode, stderr }).toEqual({ exitCode: 3, stderr: expect.stringMatching(/10\.77\.1\.254:4000[12]/) });
});

it('a download from a port of the range survives a failover', async () => {
  const download = sh(lab(), 'client', `curl -s -m 60 --noproxy '*' -o /dev/null http://${VIP}:30999/slow; echo $?`);
  await expect.poll(() => sh(lab(), 'lb1', 'ipvsadm -Lnc'), { timeout: 10_000 }).toMatch(/ESTABLISHED.*:30999/);
  await failOver(lab(), 'port-range', 'lb2');
  expect((await download).trim()).toBe('0');
  expect(await request(`${VIP}:30000`)).toEqual(BALANCED);
  expect(await sendDatagrams(30_500)).toEqual(['web1', 'web1', 'web2', 'web2']);
  expect(await sh(lab(), 'lb2', 'journalctl -u lvs-agent -o cat')).not.toContain('has restored');
});

it('FTP with direct routing works in passive and active mode', async () => {
  const expectDownloads = async () => {
    expect(await downloadByFtp(lab(), VIP, 'passive')).toMatch(/227 .*\(10,77,1,100,.*^web[12]$/ms);
    expect(await downloadByFtp(lab(), VIP, 'active')).toMatch(/> PORT .*^web[12]$/ms);
  };
  await startFtpServers(lab(), 21);
  await runCommand(lab(), 'apply', 'ftp-dr', '--yes');
  await expectDownloads();
  expect(await runCommand(lab(), 'doctor', 'ftp-dr')).not.toContain('handshake');
  await failOver(lab(), 'ftp-dr', 'lb1');
  await expectDownloads();
});

it('a service on an external mark gets no rule from lvsctl, and serves the packets that another rule marks', async () => {
  expect(await runCommand(lab(), 'apply', 'external-mark', '--yes')).toContain('no firewall rule on lb1 sets mark 5');
  expect([await listServiceRules(lab(), 'lb1'), await listServiceRules(lab(), 'lb2')]).toEqual(['', '']);
  expect(await request(VIP)).not.toHaveProperty('web1');

  const rule = `iptables-legacy -t mangle -A PREROUTING -d ${VIP} -p tcp --dport 80 -j MARK --set-mark 5`;
  await runOnAll(lab(), DIRECTORS, rule);
  expect(await request(VIP)).toEqual(BALANCED);
  await expectHealthyUnderLoad(lab(), 'external-mark', VIP);
  expect(await failOver(lab(), 'external-mark', 'lb2')).not.toContain('no firewall rule');
  expect(await request(VIP)).toEqual(BALANCED);
});

it('NAT works on a range, on an IPv6 range and on a mark without listeners', async () => {
  const topology = `cluster: shop
directors:
  lb1: { dip: { eth1: [10.77.1.11, "fd77:1::11"] } }
  lb2: { dip: { eth1: [10.77.1.12, "fd77:1::12"] } }
realservers:
  web1: { rip: [10.77.1.21, "fd77:1::21"], gateway: 10.77.1.1 }
  web2: { rip: [10.77.1.22, "fd77:1::22"], gateway: 10.77.1.1 }
vrrp:
  public: { vrid: 51, vips: [${VIP}, 10.77.1.1, 10.77.1.101], prefer: [lb1, lb2] }
  six: { vrid: 52, vips: ["fd77:1::100"], prefer: [lb1, lb2] }
services:
  http: { listen: ${VIP}:80, fwmark: { mark: 5, external: true }, mode: dr }
  range: { listen: 10.77.1.101:30000-30999, mode: nat, scheduler: rr, checks: [{ tcp: 30999, via: vip }] }
  six: { listen: "[fd77:1::100]:30000-30999", mode: nat, source_nat: true, scheduler: rr, checks: [{ tcp: 30000 }] }
  marked: { fwmark: { mark: 6, external: true }, mode: nat, source_nat: true, scheduler: rr, checks: [{ tcp: 31000 }], realservers: [web2] }
`;
  const rule = 'iptables-legacy -t mangle -A PREROUTING -d 10.77.1.101 -p tcp --dport 31000 -j MARK --set-mark 6';
  await runOnAll(lab(), DIRECTORS, rule);
  expect(await applyEdited(lab(), 'external-mark', () => topology)).toContain('+ service marked (mark 6; nat');
  expect(await sh(lab(), 'web1', 'ip rule')).toContain('sport 30000-30999');
  expect(await request('10.77.1.101:30000')).toEqual(BALANCED);
  expect(await request('[fd77:1::100]:30999')).toEqual(BALANCED);
  expect(await request('10.77.1.101:31000')).toEqual({ web2: 4 });
});
