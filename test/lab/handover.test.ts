/**
 * Tests planned failovers under load. In DR and TUN mode, no connection is affected, whatever happens to the old MASTER
 * afterwards. In NAT mode, the command reports in advance how many connections would be lost.
 */
// @module-tag alone
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { tryRun } from '../../vm-lab/exec.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { apply, findArpResponders, findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
/**
 * The gap is a few milliseconds on an idle machine and longer on a busy one. The test prints it; the benchmark measures
 * it.
 */
const MAX_GAP_MS = 1_000;
const REQUEST_TIMEOUT_MS = 3_000;
/** Each source port is reused after six seconds, as on a proxy. */
const PORTS = 600;

interface Move {
  readonly instances: readonly string[];
  readonly from: string;
  readonly to: string;
  readonly outcome: string;
  readonly seconds?: number;
  readonly left?: number | null;
  readonly lost?: number;
}

async function failover(name: string, ...args: string[]) {
  const options = ['-t', topologyPath(name), '--timeout', '40s', '--json'];
  const result = await lvsctl(lab(), ['failover', ...args, ...options]);
  const document = result.stdout === '' ? { moves: [] } : (JSON.parse(result.stdout) as { moves: Move[] });
  return { ...result, moves: document.moves };
}

/** Waits until both agents are healthy and exactly one director has the VIP. Returns that director. */
async function waitForMaster(name: string, vip: string): Promise<Machine> {
  await eventually(
    async () => ({
      owners: await findVipOwners(lab(), vip),
      status: (await lvsctl(lab(), ['status', topologyPath(name)])).stdout,
    }),
    ({ owners, status }) => owners.length === 1 && /BACKUP/.test(status) && !/waiting for|! /.test(status),
    60_000,
  );
  const [owner = 'lb1'] = await findVipOwners(lab(), vip);
  return owner;
}

/** Starts short requests, long-lived connections (25 new ones per second) and downloads. */
function startLoad(url: string) {
  const ports = { first: 20_000, count: PORTS };
  const requests = startRequests(lab(), url, { timeoutMs: REQUEST_TIMEOUT_MS, freshSource: true, ports });
  const held = [
    startLongLivedConnections(lab(), url, { connections: 25, downloads: 10, downloadPath: '/slow', freshSource: true }),
    startLongLivedConnections(lab(), url, { connections: 200, spacingMs: 40, freshSource: true }),
  ];
  return {
    requests,
    /** Waits until all source ports have been used, so that the directors have entries for closed connections. */
    waitUntilWarm: () => requests.until(({ succeeded }) => succeeded > PORTS, 30_000),
    /** Continues for `afterMs`, then stops the load and verifies that every held connection still works. */
    async finish(afterMs: number) {
      const until = Date.now() + afterMs;
      await requests.until(({ endedMs }) => endedMs > until, afterMs + 30_000);
      const { causes, longestGap, latestBeginMs, succeeded } = await requests.stop();
      const reports = await Promise.all(held.map((traffic) => traffic.stop()));
      const cuts = reports.flatMap((report) => report.held.filter(({ cut }) => cut !== undefined));
      const count = reports.reduce((sum, report) => sum + report.held.length, 0);
      console.log(
        `${succeeded} requests, longest gap ${longestGap.ms.toFixed(0)} ms (load generator lag ${latestBeginMs.toFixed(0)} ms), ` +
          `${count} held, ${cuts.length} cut, failures ${JSON.stringify(causes)}`,
      );
      return { causes, cuts, gapMs: longestGap.ms - latestBeginMs };
    },
  };
}

/**
 * Expects no ESTABLISHED entries. A closed connection that a director still counts as open blocks drains and `apply`
 * for 15 minutes.
 */
async function expectNothingOpen(directors: readonly Machine[]): Promise<void> {
  await eventually(
    () =>
      Promise.all(directors.map((director) => sh(lab(), director, `awk '$8 == "ESTABLISHED"' /proc/net/ip_vs_conn`))),
    (tables) => tables.every((entries) => entries.trim() === ''),
  );
}

/** Prints the entries of connections that only one director lists as open, or that have different realservers. */
async function printUnmatchedEntries(): Promise<void> {
  const tables = await Promise.all(
    (['lb1', 'lb2'] as const).map(async (director) =>
      (await sh(lab(), director, 'cat /proc/net/ip_vs_conn_sync')).split('\n').map((line) => `${director} ${line}`),
    ),
  );
  const getFields = (line: string, end: number) => line.split(/ +/).slice(1, end).join(' ');
  for (const lines of Map.groupBy(tables.flat(), (line) => getFields(line, 6)).values()) {
    const isMatched = lines.length === 2 && getFields(lines[0], 9) === getFields(lines[1], 9);
    if (!isMatched && lines.some((line) => line.includes('ESTABLISHED'))) console.log(lines.join('\n'));
  }
}

type LoadResult = Awaited<ReturnType<ReturnType<typeof startLoad>['finish']>>;

async function expectNothingLost(
  { causes, cuts, gapMs }: LoadResult,
  directors: readonly Machine[] = ['lb1', 'lb2'],
): Promise<void> {
  expect({ causes, cuts }).toEqual({ causes: {}, cuts: [] });
  expect(gapMs).toBeLessThan(MAX_GAP_MS);
  await expectNothingOpen(directors);
}

const DR = { vip: '10.77.1.100', url: 'http://10.77.1.100/' };

async function testRoundTripInDr(): Promise<void> {
  const owner = await waitForMaster('dr', DR.vip);
  const other = owner === 'lb1' ? 'lb2' : 'lb1';
  const traffic = startLoad(DR.url);
  await traffic.waitUntilWarm();
  const there = await failover('dr', '--to', other);
  expect(there.moves, there.stderr).toMatchObject([{ from: owner, to: other, outcome: 'done', left: 0 }]);
  expect(there.exitCode).toBe(0);
  expect([await findVipOwners(lab(), DR.vip), (await findArpResponders(lab(), DR.vip)).length]).toEqual([[other], 1]);
  expect((await failover('dr', '--to', other)).moves).toEqual([]);
  const back = await failover('dr', '--to', owner);
  expect(back.moves, back.stderr).toMatchObject([{ from: other, to: owner, outcome: 'done', left: 0 }]);
  console.log(`failover took ${there.moves[0]?.seconds} s and ${back.moves[0]?.seconds} s`);
  await expectNothingLost(await traffic.finish(1_000));
  // The temporary sysctl values are restored, so that plan finds nothing to change.
  await eventually(
    () => lvsctl(lab(), ['plan', topologyPath('dr')]),
    ({ exitCode }) => exitCode === 0,
    20_000,
  );
}

async function testPowerOffInDr(): Promise<void> {
  if ((await waitForMaster('dr', DR.vip)) !== 'lb1') await failover('dr', '--back');
  const traffic = startLoad(DR.url);
  await traffic.waitUntilWarm();
  const away = await failover('dr', '--no-wait');
  expect(away.moves).toMatchObject([{ from: 'lb1', to: 'lb2', outcome: 'done' }]);
  await new Promise((resolve) => setTimeout(resolve, 5_000));
  await powerOff(lab(), 'lb1');
  await expectNothingLost(await traffic.finish(5_000), ['lb2']);
  // These connections open while lb1 is off, so it has no entries for them after it boots.
  const idle = startLongLivedConnections(lab(), DR.url, {
    connections: 40,
    everyMs: 2_000,
    downloads: 2,
    freshSource: true,
  });
  await powerOn(lab(), 'lb1');
  await waitForMaster('dr', DR.vip);
  const back = await failover('dr', '--back');
  expect(back.moves, back.stderr).toMatchObject([{ from: 'lb2', to: 'lb1', outcome: 'done', left: 0 }]);
  await new Promise((resolve) => setTimeout(resolve, 3_000));
  const { cutConnections, cutDownloads } = await idle.stop();
  expect({ cutConnections, cutDownloads }).toEqual({ cutConnections: 0, cutDownloads: 0 });
  await expectNothingOpen(['lb1', 'lb2']);
}

async function testAgentStopInDr(): Promise<void> {
  const owner = await waitForMaster('dr', DR.vip);
  const traffic = startLoad(DR.url);
  await traffic.waitUntilWarm();
  await sh(lab(), owner, 'systemctl stop lvs-agent');
  await eventually(
    () => findVipOwners(lab(), DR.vip),
    ([now]) => now !== undefined && now !== owner,
    20_000,
  );
  const { stdout } = await tryRun(lab(), owner, ['ip', '-o', 'address', 'show', 'dev', 'lo', 'to', DR.vip]);
  expect(String(stdout)).toMatch(/valid_lft [1-6]?\dsec/);
  await expectNothingLost(await traffic.finish(5_000));
}

async function testRoundTripInTun(): Promise<void> {
  await waitForMaster('tun', '10.77.1.102');
  const traffic = startLoad('http://10.77.1.102/');
  await traffic.waitUntilWarm();
  for (let round = 0; round < 2; round++) {
    const result = await failover('tun');
    expect(result.moves, result.stderr).toMatchObject([{ outcome: 'done', left: 0 }]);
  }
  await expectNothingLost(await traffic.finish(1_000));
}

async function testLossWarningInNat(): Promise<void> {
  await waitForMaster('nat', '10.77.1.101');
  const held = startLongLivedConnections(lab(), 'http://10.77.1.101:8080/', {
    connections: 60,
    spacingMs: 100,
    freshSource: true,
  });
  await held.until(({ held: open }) => open.length > 20, 20_000);
  const cautious = await failover('nat', '--allow-loss', '0');
  expect(cautious.moves[0]?.instances.length).toBe(2);
  if (cautious.exitCode === 3) expect(cautious.moves).toMatchObject([{ outcome: 'refused', lost: expect.any(Number) }]);
  else expect([cautious.exitCode, cautious.moves[0]?.lost]).toEqual([0, 0]);
  const confirmed = await failover('nat', '--yes');
  expect(confirmed.moves, confirmed.stderr).toMatchObject([{ outcome: 'done' }]);
  const { cutConnections } = await held.stop();
  const predicted = (cautious.moves[0]?.lost ?? 0) + (confirmed.moves[0]?.lost ?? 0);
  console.log(`NAT: ${cutConnections} cut, ${predicted} predicted`);
  expect(cutConnections).toBeLessThanOrEqual(predicted);
}

interface Case {
  readonly topology: string;
  readonly claim: string;
  readonly run: () => Promise<void>;
}

const CASES: readonly Case[] = [
  {
    topology: 'dr',
    claim: 'a failover and a failback lose nothing, and only one host answers ARP for the VIP',
    run: testRoundTripInDr,
  },
  {
    topology: 'dr',
    claim:
      'nothing is lost if the old MASTER loses power five seconds later, or when it takes the role back after booting',
    run: testPowerOffInDr,
  },
  {
    topology: 'dr',
    claim: 'systemctl stop on the MASTER loses nothing, and leaves the VIP on lo until it expires',
    run: testAgentStopInDr,
  },
  { topology: 'tun', claim: 'a failover and a failback lose nothing', run: testRoundTripInTun },
  {
    topology: 'nat',
    claim: 'failover predicts the lost connections, requires confirmation, and loses no more than predicted',
    run: testLossWarningInNat,
  },
];

describe.each([...Map.groupBy(CASES, (testCase) => testCase.topology)])('in %s', (name, cases) => {
  beforeAll(() => apply(lab(), name));
  it.each(cases.map((testCase) => [testCase.claim, testCase] as const))('%s', (_claim, { run }) => run());
  afterEach(async ({ task }) => {
    await powerOn(lab(), 'lb1');
    if (task.result?.state === 'fail') await printUnmatchedEntries();
    for (const machine of ['lb1', 'lb2'] as const) await sh(lab(), machine, 'systemctl start lvs-agent');
  });
});
