/** Tests a cluster with 250 VRRP instances, and a VRRP process that cannot keep up. */
// @module-tag alone
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { Terminal } from '../scenarios/terminal.ts';
import { findVrrpPid, lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const COUNT = 250;
const WAIT = { timeout: 90_000, interval: 1000 };
const LONG = { timeout: 600_000 };
const lab = labForTests();
const folder = mkdtempSync(join(tmpdir(), 'many-instances-'));
const file = join(folder, 'topology.yaml');
afterAll(() => rmSync(folder, { recursive: true }));

const numbers = Array.from({ length: COUNT }, (_, index) => index + 1);
/** Every fifth instance has a service on the client's network. */
const getVip = (number: number) => (number % 5 === 0 ? `10.77.1.${100 + number / 5}` : `10.78.0.${number}`);
const getOrder = (number: number) => (number > 230 ? 'lb2, lb1' : 'lb1, lb2');
writeFileSync(
  file,
  `cluster: shop
directors: { lb1: { dip: { eth1: 10.77.1.11 } }, lb2: { dip: { eth1: 10.77.1.12 } } }
realservers: { web1: { rip: 10.77.1.21 }, web2: { rip: 10.77.1.22 } }
vrrp:
${numbers.map((number) => `  v${number}: { vrid: ${number}, vips: [${getVip(number)}], prefer: [${getOrder(number)}] }`).join('\n')}
services:
${numbers.flatMap((number) => (number % 5 === 0 ? `  s${number}: { listen: "${getVip(number)}:80", mode: dr, checks: [{ http: /index.html }] }` : [])).join('\n')}
`,
);

async function run(...args: string[]) {
  const startMs = performance.now();
  const { exitCode, stdout, stderr } = await lvsctl(lab(), [...args, '-t', file]);
  console.log(
    `lvsctl ${args.join(' ')}: exit code ${exitCode} after ${Math.round((performance.now() - startMs) / 1000)} s`,
  );
  expect(exitCode, `${stdout.slice(-3000)}\n${stderr.slice(-3000)}`).toBe(0);
  return stdout;
}

function countVips() {
  const script = "ip -o -4 address show dev eth1 | grep -c ' dynamic ' || true";
  return Promise.all((['lb1', 'lb2'] as const).map(async (host) => Number(await sh(lab(), host, script))));
}

/** Keeps connections to a VIP of the first batch and to one of the last, and expects no failure. */
async function underLoad(work: () => Promise<unknown>) {
  const urls = [5, 230].map((number) => `http://${getVip(number)}/`);
  const requests = urls.map((url) =>
    startRequests(lab(), url, { intervalMs: 100, timeoutMs: 5000, freshSource: true }),
  );
  const held = urls.map((url) => startLongLivedConnections(lab(), url, { connections: 10, freshSource: true }));
  for (const traffic of requests) await traffic.until(({ succeeded }) => succeeded > 10, 30_000);
  await work();
  for (const traffic of requests) expect((await traffic.stop()).causes).toEqual({});
  for (const traffic of held) {
    const connections = (await traffic.stop()).held;
    expect([connections.length, connections.filter(({ cut }) => cut !== undefined)]).toEqual([10, []]);
  }
}

it('applies the topology, and each instance ends on its preferred director', LONG, async () => {
  await run('apply', '--yes');
  expect(await countVips()).toEqual([230, 20]);
});

it('shows all instances in status and top', LONG, async () => {
  const text = await run('status');
  expect([text.match(/^v\d+ .* MASTER /gm)?.length, text.match(/^v\d+ .* BACKUP /gm)?.length]).toEqual([COUNT, COUNT]);
  const terminal = new Terminal();
  await terminal.open({ columns: 140, rows: 40 });
  try {
    await terminal.run(`${resolve(import.meta.dirname, '../../bin/lvsctl')} top ${file} -i ${lab().paths.inventory}`);
    await expect.poll(() => terminal.screen(), WAIT).toMatch(/lb1 ● live {2}lb2 ● live/);
    await expect.poll(() => terminal.screen(), WAIT).toMatch(/HEALTHY +250 VIPs held/);
  } finally {
    await terminal.close();
  }
});

it('moves all instances in a planned failover and loses no connection', LONG, async () => {
  await underLoad(async () => {
    const { moves } = JSON.parse(await run('failover', '--to', 'lb2', '--json'));
    expect(moves.filter(({ outcome }) => outcome === 'done')).toHaveLength(230);
  });
  expect(await countVips()).toEqual([0, COUNT]);
});

it('moves all instances off a director for its maintenance', LONG, async () => {
  await underLoad(() => run('maintain', 'lb2', '--run', 'true'));
  expect(await countVips()).toEqual([COUNT, 0]);
});

it('hands over all instances at once when the agent stops', LONG, async () => {
  await underLoad(async () => {
    await sh(lab(), 'lb1', 'systemctl stop lvs-agent');
    await expect.poll(countVips, WAIT).toEqual([0, COUNT]);
  });
});

it('raises an alarm and stays reachable while the VRRP process is overloaded', LONG, async () => {
  const setInterval = (from: number, to: number) =>
    sh(
      lab(),
      'lb2',
      `sed -i 's/"advertIntervalMs":${from},/"advertIntervalMs":${to},/g' /var/lib/lvs-agent/config.json && systemctl restart lvs-agent`,
    );
  const readPolicy = async () => sh(lab(), 'lb2', `chrt -p ${await findVrrpPid(lab(), 'lb2')}`);
  const readStatus = async () => (await lvsctl(lab(), ['status', file])).stdout;
  expect(await readPolicy()).toContain('SCHED_RR');
  const pid = await findVrrpPid(lab(), 'lb2');
  await setInterval(1000, 10);
  await expect.poll(readStatus, WAIT).toContain('the VRRP process cannot keep up');
  expect(await readPolicy()).toContain('SCHED_OTHER');
  await setInterval(10, 1000);
  await expect.poll(readPolicy, WAIT).toContain('SCHED_RR');
  await expect.poll(readStatus, WAIT).not.toContain('cannot keep up');
  expect([await findVrrpPid(lab(), 'lb2'), await countVips()]).toEqual([pid, [0, COUNT]]);
});
