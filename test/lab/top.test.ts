/**
 * Tests `lvsctl top` on a real cluster: changes appear within one refresh interval plus one second, and the figures
 * match the kernel's.
 */
import { resolve } from 'node:path';
import { afterEach, beforeAll, beforeEach, expect, it, onTestFailed } from 'vitest';
import type { AgentState } from '../../src/model/status/agent-state.ts';
import type { StatusDocument } from '../../src/model/status/status-json-output.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { Terminal } from '../scenarios/terminal.ts';
import { IDLE_RUN, writeIdlePlaybook } from '../scenarios/top-tour.ts';
import { eventually } from '../wait.ts';
import { apply, findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const TOP = resolve(import.meta.dirname, '../../bin/lvsctl top');
const VIP = '10.77.1.100';
/** The refresh interval plus one second. */
const MAX_DISPLAY_DELAY_MS = 2_000;
const LIVE = /lb1 ● live {2}lb2 ● live/;
const ALL_UP = /(?:web[12] +http +lb[12] +● up.*\n.*){4}/;
let terminal: Terminal;

beforeAll(async () => {
  await apply(lab(), 'dr');
});

beforeEach(async () => {
  terminal = new Terminal();
  await terminal.open({ columns: 140, rows: 40 });
  await terminal.run(`${TOP} ${topologyPath('dr')} -i ${lab().paths.inventory}`);
  await waitForScreen(LIVE);
});
afterEach(() => terminal.close());

const waitForScreen = (pattern: RegExp, withinMs = 90_000) =>
  eventually(
    () => terminal.screen(),
    (screen) => pattern.test(screen),
    withinMs,
  );

/**
 * Waits for the pattern, and returns the last time (epoch ms) at which it was absent. A pause of the test itself
 * therefore does not count as display delay.
 */
async function findLastTimeAbsent(pattern: RegExp): Promise<number> {
  let missedAt = Number.NaN;
  await eventually(
    async () => {
      const at = Date.now();
      const screen = await terminal.screen();
      if (!pattern.test(screen)) missedAt = at;
      return screen;
    },
    (screen) => pattern.test(screen),
    90_000,
  );
  return missedAt;
}

/**
 * Returns a time from lb1's state, converted to this machine's clock. The clock offset is taken from the fastest of
 * three queries.
 */
async function readEventTime(
  selectTime: (state: Pick<AgentState, 'checks' | 'overrides'>) => number | undefined,
): Promise<number> {
  const { stdout } = await lvsctl(lab(), ['status', topologyPath('dr'), '--json']);
  const state = (JSON.parse(stdout) as StatusDocument).directors.find(({ director }) => director === 'lb1')?.state;
  let behindMs = Number.POSITIVE_INFINITY;
  for (let turn = 0; turn < 3; turn++) {
    const there = Number(await sh(lab(), 'lb1', 'date +%s%3N'));
    behindMs = Math.min(behindMs, Date.now() - there);
  }
  return ((state ? selectTime(state) : undefined) ?? Number.NaN) + behindMs;
}

const STATS = ['Conns', 'InPkts', 'OutPkts', 'InBytes', 'OutBytes'];

function parseNumbers(text: string, pattern: string): number[] {
  return new RegExp(pattern, 'm').exec(text)?.slice(1).map(Number) ?? [];
}

/** Returns the {@link STATS} of a realserver from `ipvsadm -Ln --stats` on a director. */
async function readStats(director: Machine, address: string): Promise<number[]> {
  const text = await sh(lab(), director, 'ipvsadm -Ln --stats --exact');
  return parseNumbers(text, `-> ${address}:80${' +(\\d+)'.repeat(STATS.length)}`);
}

/**
 * Waits until the screen shows a state that was collected after this call: the clock on the screen must advance three
 * times.
 */
async function waitForFreshState(): Promise<void> {
  const times = new Set<string | undefined>();
  await eventually(
    () => terminal.screen(),
    (screen) => times.add(/\d\d:\d\d:\d\d UTC/.exec(screen)?.[0]).size > 3 && LIVE.test(screen),
    60_000,
  );
}

async function findRoles(): Promise<readonly [master: Machine, backup: Machine]> {
  const [master] = await eventually(
    () => findVipOwners(lab(), VIP),
    (found) => found.length === 1,
    60_000,
  );
  return master === 'lb1' ? ['lb1', 'lb2'] : ['lb2', 'lb1'];
}

const VIEWS: readonly RegExp[] = [
  /TCP +10\.77\.1\.100:80 wrr +http[\s\S]*-> 10\.77\.1\.21:80 +Route +1 +\d+ +\d+ +web1 +● up/,
  /CPS +InPPS +OutPPS +InBPS +OutBPS[\s\S]*-> 10\.77\.1\.21:80 +[1-9]/,
  /web1 +http +lb1 +● up[\s\S]*web2 +http +lb2 +● up/,
  /public +51 +lb1 +[●○] (?:MASTER|BACKUP) +110/,
  /10\.77\.\d+\.\d+ +\d+ +TCP +10\.77\.1\.100:80 +10\.77\.1\.2[12]:80/,
  /Time \(UTC\) +Director[\s\S]* lb[12] +(?:info|notice) /,
  IDLE_RUN,
];

it('shows data in every view', async () => {
  await lvsctl(lab(), ['play', writeIdlePlaybook(terminal.folder), '-t', topologyPath('dr')], {
    XDG_STATE_HOME: terminal.folder,
  });
  const load = startRequests(lab(), `http://${VIP}/`, { intervalMs: 50, timeoutMs: 5_000 });
  for (const [index, pattern] of VIEWS.entries()) {
    await terminal.press(String(index + 1));
    await waitForScreen(pattern);
  }
  await load.stop();
});

it('shows counters that lie between the ipvsadm readings before and after', async () => {
  const [serving] = await findRoles();
  const load = startRequests(lab(), `http://${VIP}/`, { intervalMs: 50, timeoutMs: 5_000 });
  for (const [row, name] of ['web1', 'web2'].entries()) {
    await terminal.press('1', 'g', ...Array<string>(row + 1).fill('j'));
    const address = `10.77.1.${21 + row}`;
    const before = await readStats(serving, address);
    await waitForFreshState();
    await terminal.press('d');
    const screen = await waitForScreen(new RegExp(`Realserver +${name}`));
    const after = await readStats(serving, address);
    const shown = parseNumbers(
      screen,
      `^${serving} .* (\\d+) total\n +InPkts (\\d+), OutPkts (\\d+), InBytes (\\d+), OutBytes (\\d+)`,
    );
    for (const [index, figure] of STATS.entries()) {
      expect(shown[index], figure).toBeGreaterThanOrEqual(before[index] ?? Number.NaN);
      expect(shown[index], figure).toBeLessThanOrEqual(after[index] ?? Number.NaN);
    }
    await terminal.press('Escape');
  }
  expect((await load.stop()).succeeded).toBeGreaterThan(0);
});

it('shows a stopped realserver as down soon after its check fails', async () => {
  await terminal.press('3');
  await waitForScreen(ALL_UP);
  try {
    const [missedAt] = await Promise.all([
      findLastTimeAbsent(/web2 +http +lb1 +✗ down/),
      sh(lab(), 'web2', 'systemctl stop nginx'),
    ]);
    const at = await readEventTime(({ checks }) => checks.find(({ realserver }) => realserver === 'web2')?.since);
    expect(missedAt - at).toBeLessThanOrEqual(MAX_DISPLAY_DELAY_MS);
  } finally {
    await sh(lab(), 'web2', 'systemctl start nginx');
  }
});

it('drains a realserver and shows it promptly, and sets and resets a weight', async () => {
  const waitForWeight = (weight: number) =>
    eventually(
      () => sh(lab(), 'lb1', 'ipvsadm -Ln'),
      (table) => parseNumbers(table, '10.77.1.21:80 +Route +(\\d+)')[0] === weight,
      60_000,
    );
  const undrain = async (): Promise<void> => {
    await terminal.press('U', 'Right', 'Enter');
    await waitForScreen(/^undrain web1: /m);
    await waitForWeight(1);
  };
  onTestFailed(async () => void (await lvsctl(lab(), ['undrain', 'web1', '-t', topologyPath('dr')])), 60_000);
  await terminal.press('3');
  // Wait for both directors, because a drain is refused if it leaves one of them without a realserver.
  await waitForScreen(ALL_UP);
  await terminal.press('D');
  await waitForScreen(/Drain web1\?[\s\S]*http: weight 2 of 3 remains[\s\S]*\[▶ Cancel\]/);
  const [missedAt] = await Promise.all([
    findLastTimeAbsent(/web1 +http +lb1 +drained/),
    terminal.press('Right', 'Enter'),
  ]);
  expect(missedAt - (await readEventTime(({ overrides }) => overrides[0]?.since))).toBeLessThanOrEqual(
    MAX_DISPLAY_DELAY_MS,
  );
  await waitForScreen(/^drain web1: /m);
  await waitForWeight(0);
  await undrain();
  await terminal.press('W', '7', 'Enter', 'Left', 'Enter');
  await waitForScreen(/^weight web1 7 --service http --for 1h: /m);
  await waitForWeight(7);
  await terminal.press('8');
  await waitForScreen(/weight 7 +web1 +http +in 59m\d\ds +all/);
  await terminal.press('U', 'Right', 'Enter');
  await waitForScreen(/no blocks, weight overrides or drains/);
  await waitForWeight(1);
});

it('blocks the selected client for a chosen time, and unblocks it', async () => {
  const client = '10.77.1.254';
  const isServed = async (): Promise<boolean> =>
    (await startRequests(lab(), `http://${VIP}/`, { count: 3, timeoutMs: 1_000, from: client }).report).succeeded > 0;
  onTestFailed(async () => void (await lvsctl(lab(), ['unblock', client, '-t', topologyPath('dr')])), 60_000);
  expect(await isServed()).toBe(true);
  await terminal.press('5', '/', ...client, 'Enter');
  await waitForScreen(/▶ 10\.77\.1\.254 /);
  await terminal.press('B');
  await waitForScreen(/Block 10\.77\.1\.254\?[\s\S]*\[▶ Cancel\]/);
  await terminal.press('Right', 'Enter');
  await waitForScreen(/▶ 10\.77\.1\.254 +\d+ +for 9m\d\ds [\s\S]*^block 10\.77\.1\.254 --for 10m: /m, 30_000);
  expect(await isServed()).toBe(false);
  await terminal.press('U', 'Right', 'Enter');
  await waitForScreen(/^unblock 10\.77\.1\.254: /m, 30_000);
  expect(await isServed()).toBe(true);
});

it('answers on the first screen whether clients are served', async () => {
  // A restart clears the failures of earlier tests, which would make the agents report a flapping check.
  for (const director of ['lb1', 'lb2'] as const) await sh(lab(), director, 'systemctl restart lvs-agent');
  const load = startRequests(lab(), `http://${VIP}/`, { intervalMs: 50, timeoutMs: 1_000, durationMs: 120_000 });
  const setNginx = (action: string, ...hosts: Machine[]) =>
    Promise.all(hosts.map((host) => sh(lab(), host, `systemctl ${action} nginx`)));
  try {
    await waitForScreen(/● HEALTHY[\s\S]*web1 ■.* 3\d% of {2}33%[\s\S]*web2 ■.* 6\d% of {2}67%/, 40_000);
    await setNginx('stop', 'web2');
    await waitForScreen(/▲ DEGRADED {2}web2 is down in http[\s\S]*✗ web2: .*/, 30_000);
    await setNginx('stop', 'web1');
    await waitForScreen(/✗ FAILING +service http has no healthy realserver/, 30_000);
  } finally {
    await Promise.all([setNginx('start', 'web1', 'web2'), load.stop()]);
  }
  await waitForScreen(/● HEALTHY[\s\S]*last error at \d\d:\d\d:\d\d, web1: /);
});

it('starts a failover', async () => {
  const [master, backup] = await findRoles();
  await terminal.press('F', 'Right', 'Enter');
  await waitForScreen(/^failover public --no-wait: /m);
  await waitForScreen(new RegExp(`${master} ○ BACKUP`));
  await waitForScreen(new RegExp(`${backup} ● MASTER`));
  expect(await findVipOwners(lab(), VIP)).toContain(backup);
});

it('promptly shows a MASTER that lost power, switches to the new MASTER, and reconnects automatically', async () => {
  const [master, backup] = await findRoles();
  await waitForScreen(LIVE);
  const [missedAt, at] = await Promise.all([
    findLastTimeAbsent(new RegExp(`${master} ✗ data \\d+s old`)),
    powerOff(lab(), master).then(() => Date.now()),
  ]);
  expect(missedAt - at).toBeLessThanOrEqual(MAX_DISPLAY_DELAY_MS);
  await waitForScreen(new RegExp(`${master} \\? MASTER\\?`));
  await waitForScreen(new RegExp(`web1 +● up[\\s\\S]*${backup} ● MASTER`));
  await powerOn(lab(), master);
  await waitForScreen(LIVE);
});
