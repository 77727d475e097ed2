/** Blocks clients and shifts weights on a running cluster, and checks the result with real clients. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { statusDocument } from '../../src/model/status/status-json-output.ts';
import { powerOff, powerOn, reboot } from '../../vm-lab/faults.ts';
import { findVipOwners, lvsctl, sendRequests, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import {
  DIRECTORS,
  listAgentRules,
  printDiagnostics,
  requireSuccess,
  runOnAll,
  startFtpServers,
  WEBS,
} from './layout-commands.ts';

const lab = labForTests({ machines: [...DIRECTORS, ...WEBS] });
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const URL6 = 'http://[fd77:1::100]/';
const [ABUSER, NEIGHBOUR, ABUSER6, NEIGHBOUR6] = ['10.77.1.201', '10.77.1.202', 'fd77:1::201', 'fd77:1::202'];
/** The exit code of curl for a timeout. A refused connection would give 7. */
const TIMED_OUT = 'curl 28';
const SERVED = expect.stringMatching(/^web[12]$/);

const TOPOLOGY = `cluster: shop
directors:
  lb1: { dip: { eth1: [10.77.1.11, "fd77:1::11"] } }
  lb2: { dip: { eth1: [10.77.1.12, "fd77:1::12"] } }
realservers:
  web1: { rip: [10.77.1.21, "fd77:1::21"] }
  web2: { rip: [10.77.1.22, "fd77:1::22"] }
vrrp:
  public: { vrid: 51, vips: [${VIP}], prefer: [lb1, lb2] }
  six: { vrid: 52, vips: ["fd77:1::100"], prefer: [lb1, lb2] }
services:
  http: { listen: ${VIP}:80, mode: dr, scheduler: wrr, checks: [{ http: /index.html, via: vip }] }
  six: { listen: "[fd77:1::100]:79-81", mode: dr, scheduler: wrr, checks: [{ tcp: 80 }] }
`;

let folder = '';
let path = '';

const attempt = (...args: string[]) => lvsctl(lab(), [...args, '-t', path]);
const succeed = async (...args: string[]) => requireSuccess(await attempt(...args));
const readStatus = async () => statusDocument.parse(JSON.parse((await attempt('status', '--json')).stdout));

async function fetchFrom(source: string, url = URL): Promise<string> {
  const script = `curl -s -m 2 --noproxy '*' --interface ${source} '${url}' || echo "curl $?"`;
  return (await sh(lab(), 'client', script)).trim();
}

const fetchFromAll = () =>
  Promise.all([fetchFrom(ABUSER), fetchFrom(NEIGHBOUR), fetchFrom(ABUSER6, URL6), fetchFrom(NEIGHBOUR6, URL6)]);
const ONLY_NEIGHBOURS = [TIMED_OUT, SERVED, TIMED_OUT, SERVED];

/** Starts a slow download that ends when it stalls, and resolves to the exit code of curl. */
async function download(source: string, url: string, seconds: number): Promise<string> {
  const options = `-s --noproxy '*' --interface ${source} -o /dev/null --speed-limit 1 --speed-time 3 -m ${seconds}`;
  return (await sh(lab(), 'client', `curl ${options} -w '%{errormsg}' '${url}' || :`)).trim();
}

async function waitUntilSettled(): Promise<void> {
  const read = async () => {
    const { directors, alarms } = await readStatus();
    const roles = directors.flatMap(
      ({ state }) => state?.vrrp.instances.filter((item) => item.waitingFor === null) ?? [],
    );
    const failing = directors.flatMap(({ state }) => state?.checks.filter(({ verdict }) => verdict !== 'up') ?? []);
    return { alarms, failing, roles: roles.map(({ state }) => state).sort() };
  };
  await expect
    .poll(read, { timeout: 60_000 })
    .toEqual({ alarms: [], failing: [], roles: ['BACKUP', 'BACKUP', 'MASTER', 'MASTER'] });
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-block-'));
  path = join(folder, 'topology.yaml');
  const addresses = [`${ABUSER}/24`, `${NEIGHBOUR}/24`, `${ABUSER6}/128 nodad`, `${NEIGHBOUR6}/128 nodad`];
  await sh(lab(), 'client', addresses.map((address) => `ip address add ${address} dev eth1`).join(' && '));
});

afterAll(async () => {
  const addresses = [`${ABUSER}/24`, `${NEIGHBOUR}/24`, `${ABUSER6}/128`, `${NEIGHBOUR6}/128`];
  await sh(lab(), 'client', addresses.map((address) => `ip address del ${address} dev eth1`).join('; '));
  await rm(folder, { recursive: true, force: true });
});

beforeEach(({ onTestFailed }) => onTestFailed(() => printDiagnostics(lab())));

it('a block stops new and open connections of one client, and nothing else', async () => {
  await writeFile(path, TOPOLOGY);
  await succeed('apply', '--yes');
  expect(await fetchFromAll()).toEqual([SERVED, SERVED, SERVED, SERVED]);
  const downloads = [download(ABUSER, `${URL}slow`, 60), download(NEIGHBOUR, `${URL}slow`, 60)];
  const countOpen = async () =>
    (await sh(lab(), 'lb1', 'ipvsadm -Lnc')).match(/ESTABLISHED 10.77.1.20[12]:\d+ +10.77.1.100:/g)?.length;
  await expect.poll(countOpen, { timeout: 10_000 }).toBe(2);

  expect(await succeed('block', ABUSER, `${ABUSER6}/128`, '--reason', 'scraper')).toContain(
    'is blocked on all directors',
  );
  expect(await fetchFromAll()).toEqual(ONLY_NEIGHBOURS);
  const listEntries = async () => (await runOnAll(lab(), DIRECTORS, 'ipvsadm -Lnc')).join();
  await expect.poll(listEntries, { timeout: 15_000 }).not.toMatch(/10\.77\.1\.201|fd77:1::201/);
  expect(await Promise.all(downloads)).toEqual([expect.stringContaining('too slow'), '']);
  for (const host of [VIP, '10.77.1.11'])
    expect(
      await sh(lab(), 'client', `socat -T 2 -u TCP:${host}:22,bind=${ABUSER},connect-timeout=3,readbytes=7 -`),
    ).toBe('SSH-2.0');
  expect(await succeed('status')).toMatch(/^10\.77\.1\.201 +all directors .* until unblock .* scraper$/m);
  expect(await succeed('metrics')).toContain('lvs_blocks{director="lb2"} 2');
  expect(await succeed('apply', '--yes')).not.toMatch(/^\s+[+~-] /m);
});

it('the block survives a restart of the agent, a firewall reload, a reboot of the BACKUP and a failover', async () => {
  await sh(lab(), 'lb1', 'systemctl restart lvs-agent');
  expect(await fetchFromAll()).toEqual(ONLY_NEIGHBOURS);
  await sh(lab(), 'lb1', 'iptables-legacy -t mangle -F INPUT');
  await reboot(lab(), 'lb2');
  await waitUntilSettled();
  expect(await succeed('events')).toContain('removed or changed the rules for blocked clients');
  expect(await fetchFromAll()).toEqual(ONLY_NEIGHBOURS);
  await succeed('failover', '--to', 'lb2');
  expect(await findVipOwners(lab(), VIP)).toEqual(['lb2']);
  expect(await fetchFromAll()).toEqual(ONLY_NEIGHBOURS);
});

it('a director that was down learns of a block and of an unblock', async () => {
  await powerOff(lab(), 'lb1');
  const results = await Promise.all([attempt('unblock', ABUSER), attempt('block', NEIGHBOUR)]);
  expect(results).toMatchObject(
    results.map(() => ({ exitCode: 4, stderr: expect.stringContaining('lb1 has NOT acknowledged') })),
  );
  await powerOn(lab(), 'lb1');
  await waitUntilSettled();
  await succeed('failover', '--to', 'lb1');
  expect(await fetchFromAll()).toEqual([SERVED, TIMED_OUT, TIMED_OUT, SERVED]);
  await succeed('unblock', '--all');
  expect(await fetchFromAll()).toEqual([SERVED, SERVED, SERVED, SERVED]);
});

it('a forced block of the whole network leaves the checks working, and ends when its time is up', async () => {
  expect((await attempt('block', '10.77.1.0/24')).exitCode).toBe(3);
  await succeed('block', '10.77.1.0/24', '--force', '--for', '15s');
  expect(await fetchFrom(NEIGHBOUR)).toBe(TIMED_OUT);
  expect((await readStatus()).verification?.findings).toMatchObject([{ code: 'state.block_too_wide' }]);
  await expect.poll(() => fetchFrom(NEIGHBOUR), { timeout: 30_000 }).toEqual(SERVED);
  expect(await readStatus()).toMatchObject({ blocks: [], alarms: [], verification: { findings: [] } });
});

it('a weight shifts the requests until it is reset or expires', async () => {
  const split = () => sendRequests(lab(), URL, 20);
  await succeed('weight', 'web1', '4', '--service', 'http');
  expect(await split()).toEqual({ web1: 16, web2: 4 });
  await succeed('weight', 'web1', '--reset');
  expect(await split()).toEqual({ web1: 10, web2: 10 });
  await succeed('weight', 'web2', '0', '--for', '10s');
  expect(await split()).toEqual({ web1: 20 });
  await expect.poll(split, { timeout: 20_000 }).toEqual({ web1: 10, web2: 10 });
});

it('destroy removes the rules', async () => {
  await succeed('block', ABUSER, ABUSER6);
  await succeed('destroy', '--yes');
  expect([await listAgentRules(lab(), 'lb1'), await listAgentRules(lab(), 'lb2')]).toEqual(['', '']);
});

it('a block stops a running FTP transfer through NAT, whose data port no listener names', async () => {
  await writeFile(path, await readFile(topologyPath('ftp-nat'), 'utf8'));
  await startFtpServers(lab(), 21);
  await runOnAll(lab(), WEBS, 'truncate -s 100G /srv/ftp/large');
  await succeed('apply', '--yes');
  const options = `-s --noproxy '*' --interface ${ABUSER} --limit-rate 1m -o /dev/null --speed-limit 1 --speed-time 3`;
  const transfer = sh(
    lab(),
    'client',
    `curl ${options} -m 40 --disable-epsv -w '%{errormsg}' ftp://10.77.1.101/large || :`,
  );
  const listConnections = () => sh(lab(), 'lb1', 'ipvsadm -Lnc');
  await expect.poll(listConnections, { timeout: 15_000 }).toMatch(/ESTABLISHED 10.77.1.201:.*:30\d\d\d$/m);
  await succeed('block', ABUSER);
  expect(await transfer).toContain('too slow');
  expect(await fetchFrom(NEIGHBOUR, 'ftp://10.77.1.101/name')).toEqual(SERVED);
  await succeed('unblock', ABUSER);
  expect(await fetchFrom(ABUSER, 'ftp://10.77.1.101/name')).toEqual(SERVED);
  expect(await listAgentRules(lab(), 'lb1')).not.toContain('BLOCK');
});
