/** Tests the built `lvsctl top` in a real terminal, over SSH, against two agents with fake kernels. */
import { randomInt } from 'node:crypto';
import { chmodSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, inject, it } from 'vitest';
import { instanceReport } from '../agent/instance-report-fixture.ts';
import { webTopology } from '../agent/stored-config-fixture.ts';
import { signalProcess } from '../signal-process.ts';
import { ROOT } from './lvsctl-runner.ts';
import { SshDirector, writeClusterFiles } from './ssh-director.ts';
import { Terminal } from './terminal.ts';
import { IDLE_RUN, TOUR, type Tour, writeIdlePlaybook } from './top-tour.ts';

const SERVING = '127.0.0.21:80=1 127.0.0.22:80=2';
const DRAINED = '127.0.0.21:80=0 127.0.0.22:80=2';
const SIZE = { columns: 110, rows: 30 };
const POLL_OPTIONS = { timeout: 100_000 };
const host = randomInt(1, 250);

const [lb1, lb2] = [new SshDirector('lb1'), new SshDirector('lb2')];
const both = [lb1, lb2] as const;
let files = '';
let terminal: Terminal;

beforeAll(async () => {
  const servers = [await lb1.agent.realserver(1), await lb1.agent.realserver(2)];
  const topology = webTopology({ ports: servers.map(({ port }) => port) })
    .replace('eth1: 10.77.1.11', `eth1: 127.9.${host}.11`)
    .replace('eth1: 10.77.1.12', `eth1: 127.9.${host}.12`);
  await Promise.all(both.map((director) => director.start(topology)));
  await Promise.all(both.map((director) => director.listen()));
  files = writeClusterFiles(lb1.agent.folder, topology, both).join(' ');
  reporting = setInterval(report, 500);
});

const since = Date.now();
let reporting: NodeJS.Timeout;

/** Sends VRRP reports. Without them, the agents would raise an alarm about their VRRP process. */
function report(): void {
  for (const { agent, name } of both) {
    const role = name === 'lb1' ? ({ state: 'MASTER' } as const) : { priority: 100, basePriority: 100 };
    const instances = [instanceReport({ since, ...role })];
    agent.vrrp?.send({ type: 'report', instances, latenessMs: { last: 0, worst: 1 } });
  }
}

afterAll(() => clearInterval(reporting));
afterAll(() => Promise.all(both.map((director) => director.end())));

beforeEach(async () => {
  terminal = new Terminal();
  await terminal.open(SIZE);
});
afterEach(() => terminal.close());

const expectScreen = (pattern: RegExp) => expect.poll(() => terminal.screen(), POLL_OPTIONS).toMatch(pattern);

async function start(...options: string[]): Promise<void> {
  await terminal.run(`${resolve(ROOT, 'bin/lvsctl')} top ${files} ${options.join(' ')}; echo exited with $?`);
  await expectScreen(/lb1 . live {2}lb2 . live/);
}

async function listChildPids(pid: number): Promise<number[]> {
  const { stdout } = await execa('ps', ['-o', 'pid=', '--ppid', String(pid)]);
  return stdout.trim().split(/\s+/).map(Number);
}

/** Expects top to exit with this code, restore the terminal modes and print no stack trace. */
async function expectTerminalRestored(code: number): Promise<void> {
  await expectScreen(new RegExp(`exited with ${code}\nready>$`));
  expect(await terminal.modes()).toEqual({ isAlternateScreen: false, hasCursor: true });
  expect(await terminal.screen()).not.toMatch(/^ +at /m);
}

/** The expected content of each view for these directors. */
const VIEWS: Tour = [
  [['1'], /TCP {2}10\.77\.1\.100:80 wrr {2}http .*\n.* -> 127\.0\.0\.21:80 +Route +1 +\d+ +\d+ {2}web1 +● up/],
  [['4'], /public +51 +lb1 +● MASTER +110[\s\S]*lb2 +○ BACKUP +100/],
  [['5'], /lb1: 0 \(none\)/],
  [['6'], /configuration generation 1 is now active/],
  [['7'], IDLE_RUN],
];

describe('lvsctl top', { tags: ['hosts'], timeout: 400_000 }, () => {
  it('shows every view and responds to every key', async () => {
    const play = ['play', writeIdlePlaybook(terminal.folder), ...files.split(' ')];
    await execa(resolve(ROOT, 'bin/lvsctl'), play, { env: { XDG_STATE_HOME: terminal.folder }, stdin: 'ignore' });
    await start();
    for (const [keys, expected] of [...TOUR, ...VIEWS]) {
      await terminal.press(...keys);
      await expectScreen(expected);
    }
    await terminal.press('q');
    await expectTerminalRestored(0);
  });

  it('drains and undrains after a confirmation that defaults to Cancel, but not with --readonly', async () => {
    await start();
    await terminal.press('j', 'D');
    await expectScreen(/Drain web1\?[\s\S]*web1: 0 active[\s\S]*\[▶ Cancel\]/);
    await terminal.press('Enter', 'j');
    await expectScreen(/^3\/3 /m);
    expect(await lb1.agent.weights()).toBe(SERVING);
    await terminal.press('k', 'D', 'Right', 'Enter');
    await expectScreen(/web1 +drained/);
    for (const { agent } of both) await expect.poll(() => agent.weights(), POLL_OPTIONS).toBe(DRAINED);
    await expectScreen(/^drain web1: /m);
    await terminal.press('j', 'W', '0', 'Enter');
    await expectScreen(/Refused: .*service http[\s\S]*│ \[▶ Cancel\] +│/);
    await terminal.press('Enter', 'k');
    await terminal.press('U', 'Right', 'Enter');
    for (const { agent } of both) await expect.poll(() => agent.weights(), POLL_OPTIONS).toBe(SERVING);
    await expectScreen(/web1 +● up/);
    // The row shows one director, but the dialog refuses as long as the last report of any director has the drain.
    await terminal.press('8');
    await expectScreen(/no blocks, manual weights or drains/);
    await terminal.press('1', 'W', '7', 'Enter');
    await expectScreen(/weight of web1 to 7[\s\S]*\[▶ Cancel\] .*Set weight 7/);
    await terminal.press('Right', 'Enter');
    for (const { agent } of both)
      await expect.poll(() => agent.weights(), POLL_OPTIONS).toBe(SERVING.replace('1 ', '7 '));
    await terminal.press('8');
    await expectScreen(/weight 7 +web1 +http +when removed +all/);
    await terminal.press('U', 'Right', 'Enter');
    await expectScreen(/^weight web1 --reset --service http: /m);
    for (const { agent } of both) await expect.poll(() => agent.weights(), POLL_OPTIONS).toBe(SERVING);
    await terminal.press('q');
    await expectTerminalRestored(0);
    await start('--readonly', '--ascii', '--no-color');
    await terminal.press('1', 'j', 'D');
    await expectScreen(/operations are disabled by --readonly/);
    expect(await terminal.screen()).toMatch(/^[\n -~]*$/);
    expect(await terminal.screenWithColors()).not.toContain('\x1b[3');
  });

  it('opens a shell and returns from it, and shows a run from another machine', async () => {
    await start();
    await terminal.press('c', 's');
    await expectScreen(/Logging in to lb1/);
    // The agent's folder is at this path only behind the sshd of lb1.
    const events = [{ at: 1, host: 'web1', what: 'draining \x1b[2J', finish: null }];
    const run = { id: '1000-7', command: 'maintain', who: 'ann@desk', seq: 1, events, end: null };
    writeFileSync(join(lb1.agent.folder, 'run'), `99999999999 ${JSON.stringify(run)}\n`);
    await terminal.run('cd /run/lvs-agent && mkdir runs && mv run runs/1000-7.json && echo moved $((6 * 7))');
    await expectScreen(/moved 42/);
    expect(await terminal.screen()).not.toContain('live');
    await terminal.run('exit');
    await expectScreen(/lb1 ● live[\s\S]*Load of the directors/);
    await terminal.press('7');
    await expectScreen(/lvsctl maintain +running .* by ann@desk\n +web1 +▶ busy .* draining \\x1b\[2J/);
    rmSync(join(lb1.agent.folder, 'runs'), { recursive: true });
  });

  it('redraws correctly after 20 resizes, including 1×1', async () => {
    await start();
    await terminal.press('p');
    await expectScreen(/PAUSED/);
    const before = await terminal.screen();
    for (let turn = 0; turn < 20; turn++)
      await terminal.resize(
        turn === 7 ? { columns: 1, rows: 1 } : { columns: 61 + 37 * (turn % 7), rows: 15 + 9 * (turn % 10) },
      );
    await expectScreen(/PAUSED/);
    await terminal.resize({ columns: 50, rows: 12 });
    await expectScreen(/^Terminal too small: need 60x15, have 50x12$/);
    await terminal.resize(SIZE);
    await expect.poll(() => terminal.screen(), POLL_OPTIONS).toBe(before);
  });

  it('restores the terminal on Ctrl-C, SIGTERM and a crash, and resumes after Ctrl-Z', async () => {
    await start();
    await terminal.press('C-c');
    await expectTerminalRestored(130);
    await terminal.run('clear');
    await start();
    for (const pid of await listChildPids(await terminal.shellPid())) signalProcess(pid, 'SIGTERM');
    await expectTerminalRestored(0);
    await terminal.run('clear');
    await start();
    await terminal.press('C-z');
    await expectScreen(/Stopped/);
    expect(await terminal.modes()).toEqual({ isAlternateScreen: false, hasCursor: true });
    await terminal.run('fg');
    await expectScreen(/lb1 . live[\s\S]*─ Services ─[\s\S]*q quit$/);
    await terminal.press('q');
    await expectScreen(/ready>$/);
    const [crash, now] = ['crash.mjs', 'now'].map((name) => join(terminal.folder, name)) as [string, string];
    const text = `import { existsSync } from 'node:fs';
setInterval(() => { if (existsSync('${now}')) throw new Error('injected crash'); }, 100).unref();`;
    writeFileSync(crash, text);
    await terminal.run(`clear; export NODE_OPTIONS='--import ${crash}'`);
    await start();
    writeFileSync(now, '');
    await expectTerminalRestored(1);
    expect(await terminal.screen()).toContain('injected crash');
  });

  it('marks a director as stale when its agent sends garbage, and reconnects automatically', async () => {
    await start();
    const helper = join(lb2.agent.folder, 'current/stdio');
    renameSync(helper, `${helper}.good`);
    writeFileSync(helper, '#!/bin/sh\nread -r line\nhead -c 3000 /dev/urandom\n');
    chmodSync(helper, 0o755);
    await lb2.agent.restart();
    await expectScreen(/lb2 ✗ data \d+s old/);
    await expectScreen(/lb2 \? BACKUP\?/);
    expect(await terminal.modes()).toMatchObject({ isAlternateScreen: true });
    renameSync(`${helper}.good`, helper);
    await expectScreen(/lb1 . live {2}lb2 . live/);
  });

  it('uses one SSH connection per director, and reconnects when it hangs and dies', async () => {
    await start();
    await terminal.press('5');
    await expectScreen(/lb2: 0 \(none\)/);
    const sessions = await listChildPids(Number(readFileSync(join(lb2.ssh.folder, 'pid'), 'utf8')));
    expect(sessions).toHaveLength(1);
    const all = [...sessions, ...(await Promise.all(sessions.map(listChildPids))).flat()];
    await execa('kill', ['-STOP', ...all.map(String)], { reject: false });
    try {
      await expectScreen(/lb1 . live {2}lb2 ✗ data \d+s old/);
    } finally {
      await execa('kill', ['-KILL', ...all.map(String)], { reject: false });
    }
    await expectScreen(/lb1 . live {2}lb2 . live/);
    await terminal.press('q');
    await expectTerminalRestored(0);
  });

  it.runIf(inject('soak'))(
    'makes two failed logins on each director in a minute with a wrong key',
    { timeout: 180_000 },
    async () => {
      const inventory = join(lb1.agent.folder, 'wrong-key.yaml');
      writeFileSync(inventory, readFileSync(files.split(' ').at(-1), 'utf8').replaceAll('/id,', '/host,'));
      const countFailures = () => both.map(({ ssh }) => ssh.readLog().match(/authenticating user/g)?.length ?? 0);
      await terminal.run(
        `timeout --foreground 60 ${resolve(ROOT, 'bin/lvsctl')} top ${files.replace(/\S+$/, inventory)}; echo exited with $?`,
      );
      await expectScreen(/was rejected/);
      await expectScreen(/exited with 124/);
      expect(countFailures()).toEqual([2, 2]);
    },
  );

  it('remembers the view and filter, supports screen readers, and requires a terminal', async () => {
    await start();
    await terminal.press('4', '/', 'l', 'b', '1', 'Enter');
    await expectScreen(/^1\/1 {2}\/lb1/m);
    await terminal.press('q');
    await expectTerminalRestored(0);
    await terminal.run('clear');
    await start();
    await expectScreen(/VRRP instances[\s\S]*^1\/1 {2}\/lb1/m);
    await terminal.press('q');
    await expectTerminalRestored(0);
    await terminal.run(`clear; ${resolve(ROOT, 'bin/lvsctl')} top ${files} --screen-reader`);
    await expectScreen(/Director: lb1/);
    expect(await terminal.modes()).toMatchObject({ isAlternateScreen: false });
    await terminal.press('q');
    await expectScreen(/ready>$/);
    await terminal.run(
      `clear; ${resolve(ROOT, 'bin/lvsctl')} top ${files} | head -1; echo exited with \${PIPESTATUS[0]}`,
    );
    await expectScreen(/lvsctl top needs a terminal[\s\S]*exited with 5/);
  });

  it('status --watch prints plain lines, and exits when its reader exits', async () => {
    await terminal.run(
      `clear; ${resolve(ROOT, 'bin/lvsctl')} status --watch ${files} | head -2; echo exited with \${PIPESTATUS[0]}`,
    );
    await expectScreen(/^[\d-]+ [\d:]+ UTC\nInstance +VRID .*\nexited with 0\nready>$/m);
  });
});
