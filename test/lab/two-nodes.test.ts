/**
 * Tests directors that are also realservers. Both machines must serve in every VRRP state, and no packet may travel
 * back and forth between them.
 */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { powerOff, powerOn, reboot } from '../../vm-lab/faults.ts';
import { getMacAddress, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { readWithDefaultTiming } from '../example-text.ts';
import { eventually } from '../wait.ts';
import { findArpResponders, findVipOwners, lvsctl, sendRequests, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { expectVerifiedUnderLoad } from './repeated-verification.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests();
const folder = mkdtempSync(join(tmpdir(), 'two-nodes-'));
const NODES = ['lb1', 'lb2'] as const;
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const EVEN = { lb1: 6, lb2: 6 };

function writeTopology(name: string, text: string): string {
  const path = join(folder, `${name}.yaml`);
  // Drains wait for closed connections, which IPVS remembers for two minutes by default.
  writeFileSync(path, `${text}\nipvs: { timeouts: { tcp_fin: 2s } }\ncheck_defaults: { interval: 1s, timeout: 1s }\n`);
  return path;
}

const example = readWithDefaultTiming('two-nodes');
const PLAIN = writeTopology('plain', example);
const MASTER_ONLY = writeTopology('master-only', `${example}    only_when_master: true\n`);
const RESTARTING = writeTopology('restarting', `${example}\nretry_refused: true\nself_drain: true`);
const MIXED = writeTopology(
  'mixed',
  `cluster: shop
directors:
  lb1: { dip: { eth1: [10.77.1.11, 'fd77:1::11'] } }
  lb2: { dip: { eth1: [10.77.1.12, 'fd77:1::12'] } }
realservers:
  lb1: { rip: [10.77.1.11, 'fd77:1::11'] }
  lb2: { rip: [10.77.1.12, 'fd77:1::12'] }
  web1: { rip: 10.77.1.21 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }
  second: { vrid: 52, vips: [10.77.1.104, 10.77.1.105], prefer: [lb2, lb1] }
  six: { vrid: 53, vips: ['fd77:1::100'], prefer: [lb1, lb2] }
services:
  http: { listen: 10.77.1.100:80, mode: dr, scheduler: rr, checks: [{ http: /, via: vip }] }
  marked: { listen: 10.77.1.104:80, fwmark: auto, mode: dr, scheduler: rr, realservers: [lb1, lb2], checks: [{ http: / }] }
  tunnelled: { listen: 10.77.1.105:80, mode: tun, scheduler: rr, realservers: [lb1, lb2], checks: [{ http: /, via: vip }] }
  six: { listen: '[fd77:1::100]:80', mode: dr, scheduler: rr, checks: [{ http: /, via: vip }] }`,
);

async function succeed(...args: string[]): Promise<void> {
  const startMs = performance.now();
  const { exitCode, stdout, stderr } = await lvsctl(lab(), args);
  console.log(`${args[0]}: exit code ${exitCode} after ${Math.round(performance.now() - startMs)} ms`);
  expect(exitCode, `${stdout}\n${stderr}`).toBe(0);
}

/** Waits until twelve requests are distributed as expected. A looping packet shows as a timeout. */
async function expectServed(expected: Record<string, number>, url = URL): Promise<void> {
  const describeCounts = (counts: Record<string, number>) => JSON.stringify(Object.entries(counts).sort());
  await eventually(
    () => sendRequests(lab(), url, 12),
    (counts) => describeCounts(counts) === describeCounts(expected),
    20_000,
  );
}

/** A packet that loops ends when its TTL runs out, and the director then sends an ICMP error. */
async function expectNoLoop(): Promise<void> {
  const script = `nstat -asz IcmpOutTimeExcds Icmp6OutTimeExcds | awk 'NR > 1 { sum += $2 } END { print sum }'`;
  expect(await Promise.all(NODES.map(async (node) => (await sh(lab(), node, script)).trim()))).toEqual(['0', '0']);
}

async function findRoles(): Promise<{ master: Machine; backup: Machine }> {
  const [master = 'lb1'] = await eventually(
    () => findVipOwners(lab(), VIP),
    (owners) => owners.length === 1,
    20_000,
  );
  return { master, backup: master === 'lb1' ? 'lb2' : 'lb1' };
}

/** Runs `work` while a client sends requests from source ports that it reuses, and expects all of them to succeed. */
async function expectNoFailedRequest(work: () => Promise<void>): Promise<void> {
  const ports = { first: 20_000, count: 150 };
  const requests = startRequests(lab(), URL, { intervalMs: 40, timeoutMs: 4_000, freshSource: true, ports });
  try {
    await requests.until(({ succeeded }) => succeeded > 20, 20_000);
    await work();
    const before = requests.latest()?.succeeded ?? 0;
    await requests.until(({ succeeded }) => succeeded > before + 50, 20_000);
  } finally {
    await requests.stop();
  }
  expect(requests.failures).toEqual([]);
}

afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail') return;
  const script = `ip -br address; ipvsadm -Ln; iptables-legacy-save -c -t mangle; head -30 /proc/net/ip_vs_conn
journalctl -u lvs-agent -u lvs-vrrp -u lvs-realserver -n 25 --no-pager`;
  for (const node of NODES) console.log(node, await sh(lab(), node, script).catch(String));
});

afterAll(() => rmSync(folder, { recursive: true }));

describe('two directors that are also realservers', { timeout: 600_000 }, () => {
  it('both serve, only the MASTER answers ARP, and doctor and a second plan find nothing', async () => {
    await succeed('apply', PLAIN, '--yes');
    await expectServed(EVEN);
    expect(await findArpResponders(lab(), VIP)).toEqual([getMacAddress((await findRoles()).master, 'front')]);
    await expectNoLoop();
    await succeed('plan', PLAIN);
    await succeed('doctor', PLAIN);
  });

  it('pass the verification every time under load', () => expectVerifiedUnderLoad(lab(), PLAIN, [URL]));

  it('lose no request and no connection in a planned failover and back', async () => {
    const { master, backup } = await findRoles();
    const held = startLongLivedConnections(lab(), URL, { connections: 60, spacingMs: 100, freshSource: true });
    try {
      await expectNoFailedRequest(async () => {
        await succeed('failover', '--to', backup, '-t', PLAIN);
        expect(await findArpResponders(lab(), VIP)).toEqual([getMacAddress(backup, 'front')]);
        await succeed('failover', '--to', master, '-t', PLAIN);
      });
    } finally {
      await held.stop();
    }
    expect((await held.report).held.filter(({ cut }) => cut !== undefined)).toEqual([]);
    await expectServed(EVEN);
    await expectNoLoop();
  });

  it('both serve after a failover while no supervisor runs', async () => {
    const { master, backup } = await findRoles();
    const signal = (name: string) =>
      Promise.all(NODES.map((node) => sh(lab(), node, `systemctl kill --kill-whom=main -s ${name} lvs-agent`)));
    await signal('STOP');
    try {
      await sh(lab(), master, 'systemctl kill -s STOP lvs-vrrp');
      await eventually(
        () => findVipOwners(lab(), VIP),
        (owners) => owners.join() === backup,
        20_000,
      );
      await expectServed(EVEN);
    } finally {
      await sh(lab(), master, 'systemctl kill -s CONT lvs-vrrp || :');
      await signal('CONT').catch(() => undefined);
    }
    await expectNoLoop();
  });

  it('serve from the survivor after a crash, and from both after the reboot', async () => {
    const { master, backup } = await findRoles();
    await powerOff(lab(), master);
    await expectServed({ [backup]: 12 });
    await expectNoFailedRequest(async () => {
      await powerOn(lab(), master);
      await eventually(
        () => sh(lab(), master, 'iptables-legacy-save -t mangle; ipvsadm -Ln || :'),
        (text) => text.includes('mac-source') && text.includes(`${VIP}:80`),
        90_000,
      );
    });
    await expectServed(EVEN);
    await expectNoLoop();
  });
});

describe('other kinds of service on directors that are also realservers', { timeout: 600_000 }, () => {
  it('serve from both with only_when_master, before and after a failover', async () => {
    await succeed('apply', MASTER_ONLY, '--yes');
    await expectServed(EVEN);
    await succeed('failover', '--to', (await findRoles()).backup, '-t', MASTER_ONLY);
    await expectServed(EVEN);
    await expectNoLoop();
  });

  it('lose no request while the MASTER restarts its application and reboots by itself', async () => {
    await succeed('apply', RESTARTING, '--yes');
    const { master } = await findRoles();
    await withoutFailedRequests(lab(), [URL], async () => {
      await sh(lab(), master, 'nginx -s quit; sleep 1; systemctl restart nginx');
      await reboot(lab(), master);
      await eventually(
        () => lvsctl(lab(), ['status', RESTARTING]),
        ({ exitCode, stdout }) => exitCode === 0 && !stdout.includes('drain itself'),
        90_000,
      );
    });
    await expectServed(EVEN);
    await expectNoLoop();
  });

  it('serve with two MASTERs, an ordinary realserver, fwmark, TUN, IPv6 and checks through the VIP', async () => {
    const expectAllServed = async () => {
      await expectServed({ lb1: 4, lb2: 4, web1: 4 });
      for (const host of ['10.77.1.104', '10.77.1.105', '[fd77:1::100]']) await expectServed(EVEN, `http://${host}/`);
    };
    await succeed('apply', MIXED, '--yes');
    await succeed('failover', '--back', '-t', MIXED);
    await expectAllServed();
    const status = await lvsctl(lab(), ['status', MIXED]);
    expect(status.exitCode, status.stdout).toBe(0);
    await succeed('failover', '--to', 'lb2', '-t', MIXED);
    await expectAllServed();
    await sh(lab(), 'client', `ip -6 neigh flush dev eth1; curl -s -m 2 'http://[fd77:1::100]/'`);
    expect(await sh(lab(), 'client', 'ip -6 neigh show fd77:1::100')).toContain(getMacAddress('lb2', 'front'));
    await expectNoLoop();
    await succeed('doctor', MIXED);
  });

  // This comes last, because the drain waits for two minutes: a director sees its own replies, so its closed connections
  // are in TIME_WAIT, whose timeout cannot be set.
  it('lose no request while maintain stops the application on the MASTER', async () => {
    const { master } = await findRoles();
    const command = `! ip -o address show dev eth1 | grep -q ${VIP} && systemctl stop nginx && sleep 2 && systemctl start nginx`;
    await expectNoFailedRequest(() => succeed('maintain', master, '-t', MIXED, '--run', command, '--timeout', '200s'));
    await expectServed({ lb1: 4, lb2: 4, web1: 4 });
    await expectNoLoop();
  });
});
