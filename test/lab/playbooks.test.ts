/** Runs every bundled playbook in sequence on one cluster, most of them under load. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { findVipOwners, lvsctl, sendRequests, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';

const lab = labForTests();
const FOLDER = resolve(import.meta.dirname, '../../playbooks');
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
/** Imitates a package update that requires a reboot. */
const UPDATE = JSON.stringify({ update: 'touch /run/reboot-required' });

let folder = '';
/**
 * Paths of dr.yaml and of a variant with a third realserver. Both expire closed connections quickly, to shorten the
 * waits.
 */
let twoRealservers = '';
let threeRealservers = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-playbooks-'));
  threeRealservers = join(folder, 'three.yaml');
  twoRealservers = join(folder, 'two.yaml');
  const text = await readFile(topologyPath('dr'), 'utf8');
  await writeFile(twoRealservers, text);
  await writeFile(threeRealservers, text.replace('\nvrrp:', '  web3: { rip: 10.77.1.23 }\n\nvrrp:'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Runs a playbook and expects it to succeed on every host. @returns the PLAY RECAP counts, by host */
async function play(name: string, path: string, ...args: string[]): Promise<Record<string, Record<string, number>>> {
  const result = await startLvsctl(lab(), ['play', join(FOLDER, `${name}.yaml`), '-t', path, ...args, '--json']).ended;
  expect(result.exitCode, `${result.stdout}\n${result.stderr}`).toBe(0);
  const end = JSON.parse(result.stdout.split('\n').at(-1) ?? '');
  return Object.fromEntries(end.hosts.map((host: { host: string; counts: object }) => [host.host, host.counts]));
}

async function expectEmptyPlan(path: string): Promise<void> {
  const result = await lvsctl(lab(), ['plan', path]);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
}

function readBootIds(machines: readonly Machine[]): Promise<string[]> {
  return Promise.all(machines.map((machine) => sh(lab(), machine, 'cat /proc/sys/kernel/random/boot_id')));
}

/**
 * The connections that clients hold during a playbook. Tests that drain a realserver use downloads, because keep-alive
 * connections never end.
 */
const HELD = {
  connections: { connections: 10, downloads: 0 },
  /** Each download takes half a minute. */
  downloads: { connections: 0, downloads: 3 },
};

/** Runs `work` while clients send requests and hold connections, and expects that none fails. */
async function expectNoLossDuring(kind: keyof typeof HELD, work: () => Promise<unknown>): Promise<void> {
  const requests = startRequests(lab(), URL, { timeoutMs: 5_000, intervalMs: 20, freshSource: true });
  const held = startLongLivedConnections(lab(), URL, { ...HELD[kind], patienceMs: 20_000, freshSource: true });
  await requests.until(({ succeeded }) => succeeded > 50, 20_000);
  await held.until((report) => report.held.length > 2, 20_000);
  await work();
  const [{ succeeded, causes }, { cutConnections, cutDownloads }] = await Promise.all([requests.stop(), held.stop()]);
  console.log(`${succeeded} requests, failures ${JSON.stringify(causes)}`);
  expect({ causes, cutConnections, cutDownloads }).toEqual({ causes: {}, cutConnections: 0, cutDownloads: 0 });
}

// A long timeout, because machines are drained and rebooted one by one.
describe('the playbook', { timeout: 1_200_000 }, () => {
  it('site.yaml does everything that apply does', async () => {
    await play('site', twoRealservers);
    await expectEmptyPlan(twoRealservers);
    expect(Object.keys(await sendRequests(lab(), URL, 20)).sort()).toEqual(['web1', 'web2']);
    for (const counts of Object.values(await play('site', twoRealservers)))
      expect(counts).toMatchObject({ changed: 0, failed: 0 });
  });

  it('realserver.yaml and director.yaml each apply their part', async () => {
    expect(await play('realserver', threeRealservers, '--check')).toMatchObject({
      web1: { changed: 0 },
      web3: { changed: 1 },
    });
    expect(await play('realserver', threeRealservers)).toMatchObject({ web1: { changed: 0 }, web3: { changed: 1 } });
    expect(await play('director', twoRealservers)).toMatchObject({ lb1: { changed: 0 }, lb2: { changed: 0 } });
  });

  it('add-realserver.yaml puts a realserver into service', async () => {
    await expectNoLossDuring('connections', () => play('add-realserver', threeRealservers, '-e', 'realservers=web3'));
    await expectEmptyPlan(threeRealservers);
    expect(Object.keys(await sendRequests(lab(), URL, 20))).toContain('web3');
  });

  it('rolling-maintenance.yaml reboots the realservers one by one without affecting clients', async () => {
    const machines = ['web1', 'web2', 'web3'] as const;
    const before = await readBootIds(machines);
    await expectNoLossDuring('downloads', () => play('rolling-maintenance', threeRealservers, '-e', UPDATE));
    for (const [at, id] of (await readBootIds(machines)).entries()) expect(id).not.toBe(before[at]);
    await expectEmptyPlan(threeRealservers);
  });

  it('failover-and-patch-directors.yaml reboots both directors and restores their roles', async () => {
    const before = await readBootIds(['lb1', 'lb2']);
    await expectNoLossDuring('connections', () => play('failover-and-patch-directors', threeRealservers, '-e', UPDATE));
    for (const [at, id] of (await readBootIds(['lb1', 'lb2'])).entries()) expect(id).not.toBe(before[at]);
    expect(await findVipOwners(lab(), VIP)).toEqual(['lb1']);
  });

  it('rolling-agent-upgrade.yaml changes nothing if the release is already installed', async () => {
    expect(await play('rolling-agent-upgrade', threeRealservers)).toMatchObject({
      lb1: { changed: 0 },
      lb2: { changed: 0 },
    });
  });

  it('emergency-stop.yaml stops a service and resumes it', async () => {
    await play('emergency-stop', threeRealservers, '-e', 'service=http');
    const refused = await sendRequests(lab(), URL, 10, 500);
    expect(Object.keys(refused).filter((name) => name.startsWith('web'))).toEqual([]);
    await play('emergency-stop', threeRealservers, '-e', 'service=http', '-e', 'stop=false');
    expect(Object.keys(await sendRequests(lab(), URL, 30)).sort()).toEqual(['web1', 'web2', 'web3']);
  });

  it('remove-realserver.yaml drains and cleans a realserver, and site.yaml then removes it from the directors', async () => {
    await expectNoLossDuring('downloads', () => play('remove-realserver', threeRealservers, '-e', 'realservers=web3'));
    expect(await sh(lab(), 'web3', `ip -o address show to ${VIP}; ls /etc/sysctl.d | grep lvsctl || :`)).toBe('');
    await play('site', twoRealservers);
    await expectEmptyPlan(twoRealservers);
  });
});
