/**
 * Tests `lvsctl top` on a real cluster: changes appear within one refresh interval plus one second, and the figures
 * match the kernel's.
 */
// @module-tag alone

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
import { withoutFailedRequests } from './steady-load.ts';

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

/** Each terminal has a state folder of its own, like another machine. */
async function openTop(size = { columns: 140, rows: 40 }, options = '') {
  await terminal?.close();
  terminal = new Terminal();
  await terminal.open(size);
  await terminal.run(`${TOP} ${topologyPath('dr')} -i ${lab().paths.inventory} ${options}`);
  await waitForScreen(LIVE);
}

beforeEach(() => openTop());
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

/** A restart clears the failures of earlier tests, which would make the agents report a flapping check. */
async function restartAgents(): Promise<void> {
  for (const director of ['lb1', 'lb2'] as const) await sh(lab(), director, 'systemctl restart lvs-agent');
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
    // The next dialog plans with what top has received.
    await waitForScreen(ALL_UP);
  };
  onTestFailed(async () => void (await lvsctl(lab(), ['undrain', 'web1', '-t', topologyPath('dr')])), 60_000);
  await terminal.press('3');
  // Wait for both directors, because a drain is refused if it leaves one of them without a realserver.
  await waitForScreen(ALL_UP);
  await terminal.press('D');
  await waitForScreen(/Drain web1\?[\s\S]*\[▶ Cancel\]/);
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
  await waitForScreen(/no blocks, manual weights or drains/);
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
  await restartAgents();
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
  await waitForScreen(/^failover public: lb[12] is MASTER/m);
  await waitForScreen(new RegExp(`${master} ○ BACKUP`));
  await waitForScreen(new RegExp(`${backup} ● MASTER`));
  expect(await findVipOwners(lab(), VIP)).toContain(backup);
});

const SMALL = { columns: 80, rows: 24 };

/** Matches the words in this order, however the screen wraps them. */
const toPattern = (...phrases) => new RegExp(phrases.map((phrase) => phrase.replaceAll(' ', '\\s+')).join('[\\s\\S]*'));

async function pressAndSee(keys, ...phrases) {
  await terminal.press(...keys);
  console.log(await waitForScreen(toPattern(...phrases)));
}

it('leads to a program that crashed before it was opened, also with --readonly', async () => {
  await sh(lab(), 'web2', 'pkill -SEGV -o nginx; sleep 1; pkill -KILL nginx; :');
  try {
    await waitForScreen(/web2 is down/);
    await openTop(SMALL, '--readonly --no-color');
    await pressAndSee([], 'DEGRADED web2 is down', 'Connections/s', 'X');
    await pressAndSee(['['], 'PAST', '▶ .*web2', 'web2 is down for http', 'refused');
    await pressAndSee(['l'], 'nothing listens on port 80', 'nginx.service \\(failed\\)', 'SEGV');
    await pressAndSee(['x'], 'doctor for web2: finished', 'web2', 'fix:');
    await pressAndSee(['s'], 'disabled by --readonly');
    await openTop(SMALL);
    await pressAndSee(['G', 's'], 'Logging in to web2', '[$#]$');
    await terminal.run('sudo systemctl start nginx; exit');
    await pressAndSee([], 'Services', 'web2 .*● up');
    await pressAndSee(['l'], 'Log of web2: nginx.service /var/log/nginx/error.log');
    await sh(lab(), 'web2', "printf 'live \\033[2J line\\n' >>/var/log/nginx/error.log");
    await pressAndSee([], 'Log of web2', 'live \\\\x1b\\[2J line');
    await terminal.press('Escape');
    await expect.poll(() => sh(lab(), 'web2', 'pgrep -xl "journalctl|tail"; :'), { timeout: 20_000 }).toBe('');
  } finally {
    await sh(lab(), 'web2', 'systemctl start nginx');
  }
});

it('leads to the cause of a failover that ended before it was opened', async () => {
  const [master, backup] = await findRoles();
  await waitForScreen(new RegExp(`${backup} ○ BACKUP`));
  const since = (await sh(lab(), master, 'date +%s; ip link set eth1 down')).trim();
  try {
    await waitForScreen(new RegExp(`${backup} ● MASTER`));
    // `[` goes to the last event of the incident, so the link stays down until the checks have failed too.
    const readLog = () => sh(lab(), master, `journalctl -u lvs-agent -o cat --no-pager --since=@${since}`);
    await eventually(readLog, (log) => ['web1', 'web2'].every((name) => log.includes(`${name} is down for`)), 30_000);
  } finally {
    await sh(lab(), master, 'ip link set eth1 up');
  }
  await waitForScreen(new RegExp(`${master} ○ BACKUP`));
  await restartAgents();
  await openTop(SMALL);
  await pressAndSee([], 'HEALTHY', 'Connections/s', 'F');
  await pressAndSee(['['], 'PAST', `${master} .*MASTER → FAULT \\(interface eth1 is down`);
  await pressAndSee(['4'], `${master} ✗ FAULT`);
  await pressAndSee(['g', 'l'], 'Log of lb1: lvs-agent and lvs-vrrp', 'code=vrrp');
});

it('leads to a director that dropped packets before it was opened', async () => {
  const [master] = await findRoles();
  const load = startRequests(lab(), `http://${VIP}/`, { intervalMs: 20, timeoutMs: 5_000 });
  await sh(lab(), master, 'tc qdisc add dev eth1 root netem loss 10%');
  try {
    await waitForScreen(new RegExp(`DEGRADED +${master}: this director drops packets in the send queue of eth1`));
  } finally {
    await Promise.all([sh(lab(), master, 'tc qdisc del dev eth1 root'), load.stop()]);
  }
  await waitForScreen(/no longer drops packets/);
  await openTop(SMALL);
  await pressAndSee(
    ['c'],
    `${master} \\d+% .*\\d%`,
    `${master} drops \\d+ packets per second in the send queue of eth1`,
    'drops/s .* worst [1-9]',
  );
});

it('restarts the realservers under load, while a second top shows the run and the first one is closed', async () => {
  await waitForScreen(/● HEALTHY/);
  await withoutFailedRequests(lab(), [`http://${VIP}/`], async () => {
    await terminal.press('j', 'Space', 'Space', 'M');
    await terminal.run('systemctl restart nginx');
    await pressAndSee([], 'batches: 1. web1; 2. web2');
    await pressAndSee(['Right', 'Enter'], 'lvsctl maintain running', 'web1 ▶ busy');
    await openTop(SMALL);
    await pressAndSee([], 'maintain by \\S+@');
    await pressAndSee(['7'], 'lvsctl maintain running .* by \\S+@', 'web2 ▶ busy');
    await pressAndSee([], 'lvsctl maintain ended', 'web1 ● changed', 'web2 ● changed');
  });
}, 900_000);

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
