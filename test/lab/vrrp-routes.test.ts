/**
 * Tests routes, process trackers, a named virtual MAC interface, AH and an instance without a VIP under the real systemd
 * units, whose sandbox could hide processes or refuse a socket.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { findVipOwners, findVrrpPid, lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const VIP = '10.77.1.107';
const DIRECTORS = ['lb1', 'lb2'] as const;
const ROUTES = [
  '198.51.100.0/24 via 10.78.0.254 dev front0',
  'blackhole 203.0.113.0/24',
  'blackhole 2001:db8::/32 dev lo metric 1024 pref medium',
];
const WAIT = { timeout: 30_000, interval: 500 };
const START_PROCESS = 'systemd-run --collect --unit tracked --uid nobody /bin/sleep 86399';
const DROP_AH = 'INPUT -p 51 -j DROP';

const lab = labForTests();
const folder = mkdtempSync(join(tmpdir(), 'vrrp-routes-'));
const file = join(folder, 'topology.yaml');

function writeTopology({ gateway = '10.78.0.254', roleVrid = 93 } = {}): void {
  writeFileSync(
    file,
    `cluster: shop
firewall: manage
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }
vrrp:
  web:
    vrid: 91
    vips: [${VIP}, 10.78.0.1/24]
    prefer: [lb1, lb2]
    virtual_mac: { enabled: true, name: front0 }
    routes:
      - { destination: 198.51.100.0/24, via: ${gateway} }
      - { destination: "2001:db8::/32", blackhole: true }
  signed:
    vrid: 92
    version: 2
    prefer: [lb1, lb2]
    authentication: { pass: s3cret, type: ah }
    routes: [{ destination: 203.0.113.0/24, blackhole: true }]
  role: { vrid: ${roleVrid}, vips: [], prefer: [lb1, lb2] }
sync_groups:
  both: { members: [web, signed], track: { processes: [{ name: /bin/sleep, args: [86399] }] } }
`,
  );
}

async function run(command: string, ...args: string[]): Promise<{ exitCode: unknown; output: string }> {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), [
    command,
    ...(command === 'failover' ? ['-t'] : []),
    file,
    ...args,
  ]);
  return { exitCode, output: `${stdout}\n${stderr}` };
}

async function expectSuccess(command: string, ...args: string[]): Promise<void> {
  const { exitCode, output } = await run(command, ...args);
  expect(exitCode, output).toBe(0);
}

const onDirectors = (command: string) => Promise.all(DIRECTORS.map((director) => sh(lab(), director, command)));

async function expectMaster(master: 'lb1' | 'lb2' | null): Promise<void> {
  const listRoutes = async () =>
    (await onDirectors('ip route show proto 76; ip -6 route show proto 76')).map((text) =>
      text.split('\n').flatMap((line) => line.trim() || []),
    );
  await expect.poll(listRoutes, WAIT).toEqual(DIRECTORS.map((director) => (director === master ? ROUTES : [])));
  expect(await findVipOwners(lab(), VIP)).toEqual(master === null ? [] : [master]);
}

const readTransitions = () => onDirectors("journalctl -u lvs-vrrp -o cat | grep -E ' is (MASTER|FAULT)' || true");

beforeAll(() => onDirectors(`${START_PROCESS}; iptables-legacy -A ${DROP_AH}`));
afterAll(async () => {
  rmSync(folder, { recursive: true });
  await onDirectors(`systemctl stop tracked; iptables-legacy -D ${DROP_AH}`);
});

it('gives the MASTER the routes, and a second plan has nothing to change', async () => {
  writeTopology();
  await expectSuccess('apply', '--yes');
  await expectMaster('lb1');
  await expectSuccess('plan');
  await expectSuccess('status');
  await sh(lab(), 'client', `ping -c1 -W5 ${VIP}`);
});

it('keeps all roles when the VRRP process crashes and when an instance without a VIP gets a new VRID', async () => {
  const before = await readTransitions();
  await sh(lab(), 'lb1', `kill -9 ${await findVrrpPid(lab(), 'lb1')}`);
  writeTopology({ roleVrid: 94 });
  await expectSuccess('apply', '--yes');
  await expectMaster('lb1');
  expect(await readTransitions()).toEqual(before);
});

it('fails over when the tracked process exits, and back on request', async () => {
  await sh(lab(), 'lb1', 'systemctl stop tracked');
  await expectMaster('lb2');
  expect((await run('status')).output).toContain('process /bin/sleep 86399 is down: no matching process is running');
  await sh(lab(), 'lb1', START_PROCESS);
  await expect.poll(async () => (await run('status')).output, WAIT).not.toContain('FAULT');
  await expectSuccess('failover', '--back', '--yes');
  await expectMaster('lb1');
});

it('undoes an apply with a route that the kernel refuses, and reports the route if it is forced', async () => {
  writeTopology({ roleVrid: 94, gateway: '10.79.0.254' });
  const refused = await run('apply', '--yes');
  expect(refused.output).toContain('cannot add route 198.51.100.0/24 via 10.79.0.254');
  expect(refused.exitCode).not.toBe(0);
  await expectMaster('lb1');
  expect((await run('apply', '--yes', '--force')).exitCode).not.toBe(0);
  expect((await run('status')).output).toContain('lb1, the MASTER of web, cannot add route');
});

it('leaves no route and no interface after destroy', async () => {
  await expectSuccess('destroy', '--yes');
  await expectMaster(null);
  expect(await onDirectors('ip -o link show type macvlan')).toEqual(['', '']);
});
