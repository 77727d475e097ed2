/** lvsctl top at a real cluster: what happens there is on the screen a second and the interval later, with the kernel's own figures. */
import { resolve } from 'node:path';
import { afterEach, beforeAll, beforeEach, expect, it, onTestFailed } from 'vitest';
import type { AgentState } from '../../src/model/status/agent-state.ts';
import type { StatusDocument } from '../../src/model/status/status-document.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import type { Machine } from '../../vm-lab/layout.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { Terminal } from '../scenarios/terminal.ts';
import { IDLE_RUN, idlePlaybook, TOUR } from '../scenarios/top-tour.ts';
import { apply, holders, lvsctl, sh, topology } from './cluster-commands.ts';
import { eventually, labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const TOP = resolve(import.meta.dirname, '../../bin/lvsctl top');
const VIP = '10.77.1.100';
/** A second and the interval. */
const SOON_MS = 2_000;
const LIVE = /lb1 ● live {2}lb2 ● live/;
const ALL_UP = /(?:web[12] +http +lb[12] +● up.*\n.*){4}/;
let terminal: Terminal;

beforeAll(async () => {
  await apply(lab(), 'dr');
});

beforeEach(async () => {
  terminal = new Terminal();
  await terminal.open({ columns: 140, rows: 40 });
  await terminal.run(`${TOP} ${topology('dr')} -i ${lab().place.inventory}`);
  await seen(LIVE);
});
afterEach(() => terminal.close());

const seen = (pattern: RegExp, withinMs = 90_000) =>
  eventually(
    () => terminal.screen(),
    (screen) => pattern.test(screen),
    withinMs,
  );

/** Epoch ms of the last look at a screen that did not have it yet: a pause of this test is not held against the screen. */
async function lastWithout(pattern: RegExp): Promise<number> {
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

/** When lb1 says that something happened, by the clock of this machine: the two are compared by the quickest of three answers. */
async function happenedAt(
  timeIn: (state: Pick<AgentState, 'checks' | 'overrides'>) => number | undefined,
): Promise<number> {
  const { stdout } = await lvsctl(lab(), ['status', topology('dr'), '--json']);
  const state = (JSON.parse(stdout) as StatusDocument).directors.find(({ director }) => director === 'lb1')?.state;
  let behindMs = Number.POSITIVE_INFINITY;
  for (let turn = 0; turn < 3; turn++) {
    const there = Number(await sh(lab(), 'lb1', 'date +%s%3N'));
    behindMs = Math.min(behindMs, Date.now() - there);
  }
  return ((state ? timeIn(state) : undefined) ?? Number.NaN) + behindMs;
}

const STATS = ['Conns', 'InPkts', 'OutPkts', 'InBytes', 'OutBytes'];

function numbersIn(text: string, pattern: string): number[] {
  return new RegExp(pattern, 'm').exec(text)?.slice(1).map(Number) ?? [];
}

/** {@link STATS} of a realserver, as `ipvsadm -Ln --stats` on a director has them. */
async function counted(director: Machine, address: string): Promise<number[]> {
  const text = await sh(lab(), director, 'ipvsadm -Ln --stats --exact');
  return numbersIn(text, `-> ${address}:80${' +(\\d+)'.repeat(STATS.length)}`);
}

/** Until the directors have told a state that was begun after now: the clock on the screen has gone on three times. */
async function renewed(): Promise<void> {
  const times = new Set<string | undefined>();
  await eventually(
    () => terminal.screen(),
    (screen) => times.add(/\d\d:\d\d:\d\d UTC/.exec(screen)?.[0]).size > 3 && LIVE.test(screen),
    60_000,
  );
}

async function roles(): Promise<readonly [master: Machine, backup: Machine]> {
  const [master] = await eventually(
    () => holders(lab(), VIP),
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

it('has every key', async () => {
  for (const [keys, pattern] of TOUR) {
    await terminal.press(...keys);
    await seen(pattern);
  }
  await terminal.press('q');
  await seen(/ready>$/);
  expect(await terminal.modes()).toEqual({ isTaken: false, hasCursor: true });
});

it('has something to show in every view', async () => {
  await lvsctl(lab(), ['play', idlePlaybook(terminal.folder), '-t', topology('dr')], {
    XDG_STATE_HOME: terminal.folder,
  });
  const load = startRequests(lab(), `http://${VIP}/`, { intervalMs: 50, timeoutMs: 5_000 });
  for (const [place, pattern] of VIEWS.entries()) {
    await terminal.press(String(place + 1));
    await seen(pattern);
  }
  await load.stop();
});

it('has figures between those of ipvsadm just before and just after', async () => {
  const [serving] = await roles();
  const load = startRequests(lab(), `http://${VIP}/`, { intervalMs: 50, timeoutMs: 5_000 });
  for (const [row, name] of ['web1', 'web2'].entries()) {
    await terminal.press('1', 'g', ...Array<string>(row + 1).fill('j'));
    const address = `10.77.1.${21 + row}`;
    const before = await counted(serving, address);
    await renewed();
    await terminal.press('d');
    const screen = await seen(new RegExp(`Realserver +${name}`));
    const after = await counted(serving, address);
    const shown = numbersIn(
      screen,
      `^${serving} .* (\\d+) in all\n +InPkts (\\d+), OutPkts (\\d+), InBytes (\\d+), OutBytes (\\d+)`,
    );
    for (const [place, figure] of STATS.entries()) {
      expect(shown[place], figure).toBeGreaterThanOrEqual(before[place] ?? Number.NaN);
      expect(shown[place], figure).toBeLessThanOrEqual(after[place] ?? Number.NaN);
    }
    await terminal.press('Escape');
  }
  expect((await load.stop()).succeeded).toBeGreaterThan(0);
});

it('shows a realserver that is stopped soon after the verdict of its check', async () => {
  await terminal.press('3');
  await seen(ALL_UP);
  try {
    const [missedAt] = await Promise.all([
      lastWithout(/web2 +http +lb1 +✗ down/),
      sh(lab(), 'web2', 'systemctl stop nginx'),
    ]);
    const at = await happenedAt(({ checks }) => checks.find(({ realserver }) => realserver === 'web2')?.since);
    expect(missedAt - at).toBeLessThanOrEqual(SOON_MS);
  } finally {
    await sh(lab(), 'web2', 'systemctl start nginx');
  }
});

it('drains, which it shows soon, and gives a weight and takes it back', async () => {
  const weighs = (weight: number) =>
    eventually(
      () => sh(lab(), 'lb1', 'ipvsadm -Ln'),
      (table) => numbersIn(table, '10.77.1.21:80 +Route +(\\d+)')[0] === weight,
      60_000,
    );
  const undrain = async (): Promise<void> => {
    await terminal.press('U', 'Right', 'Enter');
    await seen(/^undrain web1: /m);
    await weighs(1);
  };
  onTestFailed(async () => void (await lvsctl(lab(), ['undrain', 'web1', '-t', topology('dr')])), 60_000);
  await terminal.press('3');
  // at both: a drain that leaves one of them without a realserver is refused
  await seen(ALL_UP);
  await terminal.press('D');
  await seen(/Drain web1\?[\s\S]*http: weight 2 of 3 stays[\s\S]*\[▶ Cancel\]/);
  const [missedAt] = await Promise.all([lastWithout(/web1 +http +lb1 +drained/), terminal.press('Right', 'Enter')]);
  expect(missedAt - (await happenedAt(({ overrides }) => overrides[0]?.since))).toBeLessThanOrEqual(SOON_MS);
  await seen(/^drain web1: /m);
  await weighs(0);
  await undrain();
  await terminal.press('W', '7', 'Enter', 'Right', 'Enter');
  await seen(/^weight 7 for web1: /m);
  await weighs(7);
  await undrain();
});

it('hands over', async () => {
  const [master, backup] = await roles();
  await terminal.press('F', 'Right', 'Enter');
  await seen(/^failover public --no-wait: /m);
  await seen(new RegExp(`${master} ○ BACKUP`));
  await seen(new RegExp(`${backup} ● MASTER`));
  expect(await holders(lab(), VIP)).toContain(backup);
});

it('shows a MASTER without power soon, then the table of its successor, and has it back by itself', async () => {
  const [master, backup] = await roles();
  await seen(LIVE);
  const [missedAt, at] = await Promise.all([
    lastWithout(new RegExp(`${master} ✗ data \\d+s old`)),
    powerOff(lab(), master).then(() => Date.now()),
  ]);
  expect(missedAt - at).toBeLessThanOrEqual(SOON_MS);
  await seen(new RegExp(`${master} \\? MASTER\\?`));
  await seen(new RegExp(`${backup} ● MASTER[\\s\\S]*web1 +● up`));
  await powerOn(lab(), master);
  await seen(LIVE);
});
