/** Tests src/agent/native/twin.c, which runs one active and one standby process of a program. */
import { type ChildProcess, spawn } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { signalProcess } from '../signal-process.ts';
import { withRealtimePriority } from './priority.ts';

const TWIN = resolve(import.meta.dirname, '../../dist/native', process.arch, 'twin');

let folder = '';
let child: ChildProcess | undefined;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'twin-'));
});
afterEach(async () => {
  const isAlive = child?.exitCode === null && child.signalCode === null;
  const ended = isAlive ? new Promise((done) => child?.on('exit', done)) : undefined;
  child?.kill('SIGTERM');
  await ended;
  child = undefined;
  rmSync(folder, { recursive: true });
});

/**
 * Writes a test program that logs each lifecycle step: `PID loaded VERSION`, `PID active VERSION`, `PID terminated`.
 */
function writeProgram(version: string, before = ''): void {
  const path = join(folder, 'program');
  const log = join(folder, 'log');
  const steps = [
    `trap 'echo $$ terminated >>${log}; exit 7' TERM`,
    before,
    `echo $$ loaded ${version} >>${log}`,
    'printf r >&0',
    // Use dd because the shell's `read` could consume more than one byte.
    'dd bs=1 count=1 2>/dev/null | grep -q g || exit 1',
    `echo $$ active ${version} >>${log}`,
    'while :; do sleep 0.05; done',
  ];
  writeFileSync(`${path}.new`, `#!/bin/sh\n${steps.join('\n')}\n`);
  chmodSync(`${path}.new`, 0o755);
  // Replace the file by renaming, as a release upgrade does.
  renameSync(`${path}.new`, path);
}

function start(): ChildProcess {
  child = spawn(TWIN, [join(folder, 'program')], { stdio: 'ignore' });
  return child;
}

interface LogLine {
  readonly pid: number;
  readonly what: string;
}

function readLog(): LogLine[] {
  try {
    const text = readFileSync(join(folder, 'log'), 'utf8');
    return text.split('\n').flatMap((line) => {
      const [pid, ...words] = line.split(' ');
      return words.length === 0 ? [] : [{ pid: Number(pid), what: words.join(' ') }];
    });
  } catch {
    return [];
  }
}

async function waitForLog(
  predicate: (log: readonly LogLine[]) => boolean,
  withinMs = 10_000,
): Promise<readonly LogLine[]> {
  const endMs = performance.now() + withinMs;
  for (;;) {
    const log = readLog();
    if (predicate(log)) return log;
    if (performance.now() > endMs) throw new Error(`not within ${withinMs} ms: ${JSON.stringify(log)}`);
    await sleep(5);
  }
}

const count = (log: readonly LogLine[], what: string) => log.filter((line) => line.what === what).length;
const workers = (log: readonly LogLine[]) => log.filter(({ what }) => what.startsWith('active')).map(({ pid }) => pid);

describe('twin', () => {
  it('activates the standby when the active process dies', async () => {
    writeProgram('1');
    start();
    const before = await waitForLog((log) => count(log, 'loaded 1') === 2 && count(log, 'active 1') === 1);
    const [first] = workers(before);
    const spare = before.find(({ pid, what }) => what === 'loaded 1' && pid !== first)?.pid;
    signalProcess(first, 'SIGKILL');
    const after = await waitForLog((log) => count(log, 'active 1') === 2);
    expect(workers(after)).toEqual([first, spare]);
    // A new standby is started.
    await waitForLog((log) => count(log, 'loaded 1') === 3);
  });

  it('gives real-time priority to a process only after it has loaded', { tags: ['root', 'realtime'] }, async () => {
    writeProgram(`$(cut -d ' ' -f 40 /proc/$$/stat)`); // rt_priority in proc_pid_stat(5)
    const [program, ...args] = withRealtimePriority([TWIN, join(folder, 'program')]);
    child = spawn(program, args, { stdio: 'ignore' });
    const log = await waitForLog(({ length }) => length === 3);
    expect(log.map(({ what }) => what).sort()).toEqual(['active 20', 'loaded 0', 'loaded 0']);
  });

  it('starts a new standby when the standby dies', async () => {
    writeProgram('1');
    start();
    const before = await waitForLog((log) => count(log, 'loaded 1') === 2 && count(log, 'active 1') === 1);
    const [first] = workers(before);
    signalProcess(before.find(({ pid, what }) => what === 'loaded 1' && pid !== first)?.pid, 'SIGKILL');
    const after = await waitForLog((log) => count(log, 'loaded 1') === 3);
    expect(workers(after)).toEqual([first]);
  });

  it('on SIGHUP, terminates the old process only after the new version has loaded', async () => {
    writeProgram('1');
    const twin = start();
    await waitForLog((log) => count(log, 'loaded 1') === 2 && count(log, 'active 1') === 1);
    writeProgram('2');
    twin.kill('SIGHUP');
    const log = await waitForLog((now) => count(now, 'active 2') === 1);
    const order = log.map(({ what }) => what).filter((what) => /loaded 2|terminated|active 2/.test(what));
    expect(order.slice(0, 3)).toEqual(['loaded 2', 'terminated', 'active 2']);
    await waitForLog((now) => count(now, 'loaded 2') === 2);
  });

  it('keeps the old process when the new version fails to load, and retries with backoff', async () => {
    writeProgram('1');
    const twin = start();
    const [first] = workers(await waitForLog((log) => count(log, 'loaded 1') === 2 && count(log, 'active 1') === 1));
    const tries = join(folder, 'tries');
    writeProgram('2', `echo x >>${tries}; exit 3`);
    twin.kill('SIGHUP');
    const endMs = performance.now() + 1_500;
    while (performance.now() < endMs) await sleep(20);
    expect(workers(readLog())).toEqual([first]);
    // The delay starts at 100 ms and doubles, so retries happen at 0.1, 0.3, 0.7 and 1.5 s.
    expect(readFileSync(tries, 'utf8').split('\n').length - 1).toBeLessThanOrEqual(5);
    expect(count(readLog(), 'terminated')).toBe(0);
    writeProgram('3');
    await waitForLog((log) => count(log, 'loaded 3') === 1);
  });

  it('forwards SIGTERM once to the active process, and exits with its exit code', async () => {
    writeProgram('1');
    const twin = start();
    await waitForLog((log) => count(log, 'loaded 1') === 2 && count(log, 'active 1') === 1);
    const ended = new Promise((done) => twin.on('exit', done));
    twin.kill('SIGTERM');
    expect(await ended).toBe(7);
    expect(count(readLog(), 'terminated')).toBe(1);
    for (const { pid } of readLog()) expect(() => process.kill(pid, 0)).toThrow('ESRCH');
  });

  it('leaves no child running when it is killed', async () => {
    writeProgram('1');
    const twin = start();
    const log = await waitForLog((now) => count(now, 'loaded 1') === 2 && count(now, 'active 1') === 1);
    twin.kill('SIGKILL');
    for (const { pid } of log)
      await expect
        .poll(() => {
          try {
            return readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ')[2] !== 'Z';
          } catch {
            return false;
          }
        })
        .toBe(false);
  });

  it('refuses to start without a command', async () => {
    child = spawn(TWIN, [], { stdio: 'ignore' });
    expect(await new Promise((done) => child?.on('exit', done))).toBe(5);
  });
});
