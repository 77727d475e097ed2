/**
 * Tests rolling maintenance under load. Hosts are rebooted one by one and lvsctl is killed midway, without any effect
 * on clients.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const REALSERVERS = ['web1', 'web2', 'web3'] as const;
const REQUEST_TIMEOUT_MS = 5_000;
/** The longest delay before lvsctl is killed. It is long enough to reach every phase of a host's maintenance. */
const MAX_KILL_DELAY_MS = 40_000;
/** The longest delay before a host is powered off. Those runs have no reboot and no load, so they are shorter. */
const MAX_POWER_OFF_DELAY_MS = 10_000;
/** Each download takes twenty seconds. Three groups are staggered, so that two are always active. */
const DOWNLOAD = { bytes: '2M', rate: '100k', durationMs: 24_000, groups: 3 };

let folder = '';
let path = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-maintain-'));
  path = join(folder, 'topology.yaml');
  const text = (await readFile(topologyPath('dr'), 'utf8')).replace(
    'realservers:\n',
    'realservers:\n  web3: { rip: 10.77.1.23 }\n',
  );
  await writeFile(path, text);
  for (const machine of REALSERVERS)
    await sh(
      lab(),
      machine,
      `truncate -s ${DOWNLOAD.bytes} /srv/lab/big; echo 'limit_rate ${DOWNLOAD.rate};' >/etc/nginx/conf.d/rate.conf; systemctl reload nginx`,
    );
  const result = await lvsctl(lab(), ['apply', path, '--yes']);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
}, 600_000);
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Starts short requests, and at least 50 concurrent downloads after the ramp-up. */
async function startLoad() {
  const requests = startRequests(lab(), URL, { timeoutMs: REQUEST_TIMEOUT_MS, freshSource: true });
  let isOver = false;
  const cuts: unknown[] = [];
  let count = 0;
  const downloadRepeatedly = async (group: number): Promise<void> => {
    await pause((group * DOWNLOAD.durationMs) / DOWNLOAD.groups);
    while (!isOver) {
      const plan = { connections: 0, downloads: 25, downloadPath: '/big', patienceMs: 20_000 };
      const { held } = await startLongLivedConnections(lab(), URL, {
        ...plan,
        durationMs: DOWNLOAD.durationMs,
        freshSource: true,
      }).report;
      count += held.length;
      cuts.push(...held.filter(({ cut }) => cut !== undefined));
    }
  };
  const downloads = Array.from({ length: DOWNLOAD.groups }, (_, group) => downloadRepeatedly(group));
  await requests.until(({ succeeded }) => succeeded > 200, 30_000);
  return {
    async finish() {
      isOver = true;
      await Promise.all(downloads);
      const { causes, succeeded } = await requests.stop();
      console.log(`${succeeded} requests, failures ${JSON.stringify(causes)}; ${count} downloads, ${cuts.length} cut`);
      return { causes, cuts };
    },
  };
}

async function readBootIds(machines: readonly Machine[]): Promise<string[]> {
  return Promise.all(machines.map((machine) => sh(lab(), machine, 'cat /proc/sys/kernel/random/boot_id')));
}

const maintainArgs = (hosts: readonly string[]) => ['maintain', ...hosts, '-t', path, '--run', 'systemctl reboot'];

/**
 * Waits until the cluster is healthy. Flap warnings are ignored: a host that lost power twice while serving correctly
 * has one for five minutes.
 */
async function waitUntilStable(): Promise<void> {
  await eventually(
    async () => ({ owners: await findVipOwners(lab(), VIP), status: (await lvsctl(lab(), ['status', path])).stdout }),
    ({ owners, status }) =>
      owners.length === 1 &&
      /BACKUP/.test(status) &&
      !/waiting for|! (?!.* is flapping: )|lvsctl maintain/.test(status),
    60_000,
  );
}

/** Expects `status` to show every drained realserver with the drain reason of `lvsctl maintain`. */
async function expectDrainsInStatus(): Promise<void> {
  const { stdout } = await lvsctl(lab(), ['status', path, '--json']);
  const { directors } = JSON.parse(stdout) as {
    directors: { state: { overrides: { realserver: string }[] } | null }[];
  };
  const drained = new Set(
    directors.flatMap(({ state }) => (state?.overrides ?? []).map(({ realserver }) => realserver)),
  );
  const text = drained.size === 0 ? '' : (await lvsctl(lab(), ['status', path])).stdout;
  for (const realserver of drained) expect(text).toMatch(new RegExp(`${realserver} .*lvsctl maintain: `));
}

/** Returns random delays, derived from the seed of the test run. */
function sampleDelays(count: number, latestMs: number) {
  return fc.sample(fc.noBias(fc.nat(latestMs)), { numRuns: count });
}

/** Kills `lvsctl maintain` at random times, then lets a final run complete. */
async function maintainWithKills(hosts: readonly Machine[], kills: number): Promise<void> {
  const before = await readBootIds(hosts);
  for (const afterMs of await sampleDelays(kills, MAX_KILL_DELAY_MS)) {
    const running = startLvsctl(lab(), maintainArgs(hosts));
    await Promise.race([running.ended, pause(afterMs)]);
    running.kill();
    const { exitCode, stderr } = await running.ended;
    console.log(`killed after ${afterMs} ms (${exitCode}): ${stderr.trim().split('\n').at(-1)}`);
    await expectDrainsInStatus();
  }
  const last = await startLvsctl(lab(), maintainArgs(hosts)).ended;
  console.log(last.stderr + last.stdout);
  expect(last.exitCode, last.stderr).toBe(0);
  const after = await readBootIds(hosts);
  expect(after.filter((id) => before.includes(id))).toEqual([]);
  expect((await lvsctl(lab(), ['status', path])).stdout).not.toContain('lvsctl maintain');
}

/**
 * Power-cycles the host during its maintenance. Whatever the result of that run, the next run must complete the work.
 */
async function maintainWithPowerLoss(host: Machine, afterMs: number, markerFile: string): Promise<void> {
  const args = ['maintain', host, '-t', path, '--run', `sleep 2; touch ${markerFile}; sync`];
  const running = startLvsctl(lab(), args);
  await Promise.race([running.ended, pause(afterMs)]);
  await powerOff(lab(), host);
  await powerOn(lab(), host);
  const { exitCode, stderr } = await running.ended;
  console.log(`${host} off after ${afterMs} ms (${exitCode}): ${stderr.trim().split('\n').slice(-3).join(' | ')}`);
  await expectDrainsInStatus();
  const next = await lvsctl(lab(), args);
  expect(next.exitCode, next.stderr).toBe(0);
  expect(await sh(lab(), host, `ls ${markerFile} || :`)).toBe(markerFile);
  expect((await lvsctl(lab(), ['lock', 'release', path])).exitCode).toBe(0);
  await waitUntilStable();
}

async function expectNoLossDuring(work: () => Promise<void>): Promise<void> {
  await waitUntilStable();
  const traffic = await startLoad();
  await work();
  expect(await traffic.finish()).toEqual({ causes: {}, cuts: [] });
}

describe('lvsctl maintain', { timeout: 1_200_000 }, () => {
  it('reboots realservers one by one without a failed request or a cut download, even if it is killed midway', () =>
    expectNoLossDuring(() => maintainWithKills(REALSERVERS, 2)));

  it('converges after a host loses power at a random time', async () => {
    await waitUntilStable();
    const delays = await sampleDelays(2, MAX_POWER_OFF_DELAY_MS);
    for (const host of ['web1', 'lb1'] as const) await maintainWithPowerLoss(host, delays.pop(), '/root/maintained');
  });
});
