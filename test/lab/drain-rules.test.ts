/** Tests which connections a drain waits for, and for how long. Every timeout has its default unless a case sets it. */

import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { buildHostCommand, run } from '../../vm-lab/exec.ts';
import { cutLink } from '../../vm-lab/faults.ts';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { lvsctl, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { DIRECTORS, runOnAll } from './layout-commands.ts';
import { startLvsctl } from './lvsctl-process.ts';

const lab = labForTests();
const BASE = situationPath('maintenance/dr-and-nat');
const EXCHANGE = join(dirname(BASE), 'exchange.py');
const VIPS = { DR: '10.77.1.100', NAT: '10.77.1.101' };
const folder = mkdtempSync(join(tmpdir(), 'lvsctl-drain-rules-'));
const topology = join(folder, 'topology.yaml');

/** The scheduler `fo` sends every connection to web1 until it is drained. */
const describeService = (name: string, listen: string, mode: string) =>
  `  ${name}: { listen: "${listen}", mode: ${mode}, scheduler: fo, realservers: [{ name: web1, weight: 9 }, web2] }\n`;

/** Publishes port 8001 as Docker does: with a DNAT rule, and with a listener on the host that gets no client. */
const START_CONTAINER = `sysctl -qw net.ipv4.ip_forward=1
ip netns add app; ip link add docker0 type veth peer name inner netns app
ip address add 172.17.0.1/24 dev docker0; ip link set docker0 up
ip -n app address add 172.17.0.2/24 dev inner; ip -n app link set inner up; ip -n app route add default via 172.17.0.1
systemd-run -q ip netns exec app python3 /run/exchange.py serve 8080
iptables-legacy -t nat -A PREROUTING -p tcp --dport 8001 -m addrtype --dst-type LOCAL -j DNAT --to 172.17.0.2:8080`;

beforeAll(async () => {
  const services = [
    describeService('DR', `${VIPS.DR}:8000`, 'dr'),
    describeService('NAT', `${VIPS.NAT}:8000`, 'nat'),
    describeService('container', `${VIPS.DR}:8001`, 'dr'),
  ];
  writeFileSync(topology, readFileSync(BASE, 'utf8') + services.join(''));
  const script =
    'cat >/run/exchange.py; for port in 8000 8001; do systemd-run -q python3 /run/exchange.py serve $port; done';
  for (const machine of ['web1', 'web2'] as const)
    await run(lab(), machine, ['sh', '-ec', script], readFileSync(EXCHANGE, 'utf8'));
  await run(lab(), 'web1', ['sh', '-ec', START_CONTAINER]);
  const { exitCode, stderr } = await lvsctl(lab(), ['apply', topology, '--yes']);
  expect(exitCode, stderr).toBe(0);
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Starts an exchange and the maintenance of web1. Requires that the work waits, and that the answer is complete. */
async function maintainDuringExchange(kind: string, vip: string, port: number, scope: string[]) {
  await sh(lab(), 'web1', 'rm -f /run/release');
  const [program, ...args] = buildHostCommand(lab(), 'client', ['python3', EXCHANGE, kind, vip, String(port)]);
  const client = execa(program!, args, { timeout: 200_000 });
  await once(client.stdout, 'data');
  const started = join(folder, `started-${kind}-${vip}-${port}`);
  const maintenance = startLvsctl(lab(), [
    'maintain',
    'web1',
    ...scope,
    '--local',
    `touch ${started}`,
    '--min-healthy',
    '1s',
    '-t',
    topology,
  ]);
  // Unchanged progress is printed every ten seconds.
  const waiting = String.raw`web1: step 1/5, draining \(9m\d\ds left\): 1 connection left`;
  await maintenance.waitForStderr(new RegExp(`${waiting}[^]*${waiting}`));
  expect(existsSync(started)).toBe(false);
  await sh(lab(), 'web1', 'touch /run/release');
  client.stdin.end();
  expect((await client).stdout).toBe('sent\n40000');
  const { exitCode, stderr } = await maintenance.ended;
  expect([exitCode, existsSync(started)], stderr).toEqual([0, true]);
  return stderr;
}

it.for([
  ['download', 'DR'],
  ['half-closed', 'NAT'],
  ['buffered', 'DR'],
])('waits for a %s connection in %s', async ([kind, mode]) => {
  const stderr = await maintainDuringExchange(kind!, VIPS[mode!], 8000, ['--service', mode!]);
  expect(stderr).toContain('1 connection left in its sockets');
});

it("does not wait for a client of the realserver's own address, or for one of another service", async () => {
  const plan = { connections: 3, freshSource: true };
  const loads = ['http://10.77.2.21/', `http://${VIPS.DR}/`].map((url) =>
    startLongLivedConnections(lab(), url, url.includes(VIPS.DR) ? plan : { connections: 3 }),
  );
  onTestFinished(async () => void (await Promise.all(loads.map((load) => load.stop()))));
  for (const load of loads) await load.until(({ held }) => held.some(({ server }) => server === 'web1'), 30_000);
  await sh(lab(), 'client', `for i in 1 2 3; do curl -sf http://${VIPS.NAT}/; done`);
  const args = ['maintain', 'web1', '--service', 'translated', '--drain-timeout', '30s', '--run', 'true'];
  const { exitCode, stderr } = await lvsctl(lab(), [...args, '-t', topology]);
  expect(exitCode, stderr).toBe(0);
});

it.for(Object.keys(VIPS))('does not wait for a handshake that never completes in %s', async (mode) => {
  // Like a port scanner, the client never answers the SYN-ACK, which web1 repeats for a minute.
  const rule = 'inet scan input tcp sport 8000 drop';
  await sh(
    lab(),
    'client',
    `nft 'add table inet scan; add chain inet scan input { type filter hook input priority 0; }; add rule ${rule}'`,
  );
  onTestFinished(async () => {
    await sh(lab(), 'client', 'nft delete table inet scan');
    await lvsctl(lab(), ['undrain', 'web1', '-t', topology]);
  });
  await sh(lab(), 'client', `! curl -s -m 0.5 http://${VIPS[mode]}:8000/`);
  const { exitCode, stderr } = await lvsctl(lab(), [
    'drain',
    'web1',
    '--service',
    mode,
    '--timeout',
    '20s',
    '-t',
    topology,
  ]);
  expect(exitCode, stderr).toBe(0);
  expect(await sh(lab(), 'web1', 'grep -c ":1F40 .* 03 " /proc/net/tcp')).not.toBe('0');
});

async function holdConnections() {
  const load = startLongLivedConnections(lab(), `http://${VIPS.DR}/`, { connections: 6, from: '10.77.1.250' });
  onTestFinished(async () => {
    await load.stop();
    await lvsctl(lab(), ['undrain', 'web1', '-t', topology]);
  });
  await load.until(({ held }) => held.filter(({ server }) => server === 'web1').length === 2, 30_000);
}

it('stops for connections that never end, unless a flag, the topology or the task says to continue', async () => {
  await holdConnections();
  const maintain = ['maintain', 'web1', '--service', 'direct', '--drain-timeout', '3s', '--run', 'sleep 5'];
  const stopped = await lvsctl(lab(), [...maintain, '-t', topology]);
  expect(stopped.exitCode).toBe(3);
  expect(stopped.stderr).toMatch(
    /2 connections \(10\.77\.1\.250:\d+, 10\.77\.1\.250:\d+\)[\s\S]*--on-drain-timeout continue/,
  );

  const flagged = await lvsctl(lab(), [...maintain, '--on-drain-timeout', 'continue', '-t', topology, '--json']);
  expect(flagged.exitCode, flagged.stderr).toBe(0);
  expect(flagged.stderr).toContain('continuing with 2 connections');
  expect(JSON.parse(flagged.stdout).hosts).toMatchObject([{ drain: { outcome: 'continued', connections: 2 } }]);

  const continuing = join(folder, 'continuing.yaml');
  const key = 'direct: { drain: { timeout: 3s, on_timeout: continue },';
  writeFileSync(continuing, readFileSync(topology, 'utf8').replace('direct: {', key));
  const drain = ['drain', 'web1', '--service', 'direct', '--wait', '-t', continuing];
  expect((await lvsctl(lab(), drain)).exitCode).toBe(0);
  expect((await lvsctl(lab(), [...drain, '--on-timeout', 'stop'])).exitCode).toBe(3);

  const playbook = join(folder, 'play.yaml');
  const task = 'drain: { services: [direct], timeout: 3, on_timeout: continue }, register: drained';
  const tasks = `[{ ${task} }, { assert: { that: drained.connections == 2 } }]`;
  writeFileSync(playbook, `- { hosts: web1, gather_facts: false, tasks: ${tasks} }\n`);
  const played = await lvsctl(lab(), ['play', playbook, '-t', topology]);
  expect(played.exitCode, played.stdout + played.stderr).toBe(0);
});

it('waits for the entries of the directors if the operator cannot reach the realserver', async () => {
  await cutLink(lab(), 'web1', 'mgmt');
  const load = startLongLivedConnections(lab(), `http://${VIPS.DR}/`, { connections: 3, from: '10.77.1.249' });
  onTestFinished(async () => void (await lvsctl(lab(), ['undrain', 'web1', '-t', topology])));
  await load.until(({ held }) => held.some(({ server }) => server === 'web1'), 30_000);
  const drain = ['drain', 'web1', '--service', 'direct', '--wait', '-t', topology];
  const early = await lvsctl(lab(), [...drain, '--timeout', '15s']);
  expect(early.exitCode).toBe(3);
  expect(early.stderr).toMatch(/waiting for the directors' connection entries of direct.*cannot log in/);
  expect((await load.stop()).cutConnections).toBe(0);
});

it('waits for a client of a container', async () => {
  // The entry of the closed connection would otherwise hold the drain for two minutes.
  const setFinTimeout = (seconds) => runOnAll(lab(), DIRECTORS, `ipvsadm --set 0 ${seconds} 0`);
  onTestFinished(() => setFinTimeout(120));
  await setFinTimeout(5);
  const stderr = await maintainDuringExchange('download', VIPS.DR, 8001, ['--service', 'container']);
  expect(stderr).toContain('because a NAT rule on the host passes on the requests for 10.77.1.100:8001');
});

it('lets destroy remove a realserver as soon as it has no client', async () => {
  const load = startLongLivedConnections(lab(), `http://${VIPS.DR}/`, { connections: 3, freshSource: true });
  await load.until(({ held }) => held.some(({ server }) => server === 'web3'), 30_000);
  const run = (...args: string[]) => lvsctl(lab(), [...args, '-t', topology]);
  const destroy = ['destroy', '--limit', 'web3', '--yes'];
  await run('drain', 'web3');
  expect(await run(...destroy)).toMatchObject({
    exitCode: 3,
    stderr: expect.stringContaining('still has connections'),
  });
  expect((await load.stop()).cutConnections).toBe(0);
  expect((await run('drain', 'web3', '--wait')).exitCode).toBe(0);
  const { exitCode, stderr } = await run(...destroy);
  expect(exitCode, stderr).toBe(0);
  expect(await sh(lab(), 'lb1', 'ipvsadm -Lnc')).toContain('10.77.2.23:80');
});
