/** Tracks real processes through /proc. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { TrackedProcesses } from '../../../src/agent/failover/tracked-processes.ts';
import { systemClock } from '../../../src/agent/kernel/clock.ts';
import * as processTable from '../../../src/agent/kernel/process-table.ts';
import { signalProcess } from '../../signal-process.ts';

/** The kernel takes the name of a process from the link. */
const NAME = `t) (${process.pid}`;
const folder = mkdtempSync(join(tmpdir(), 'tracked-processes-'));
const PROGRAM = join(folder, NAME);
symlinkSync('/bin/sleep', PROGRAM);
afterAll(() => rmSync(folder, { recursive: true }));
const WAIT = { timeout: 20_000 };

async function start(program = PROGRAM, args = ['100', '200']): Promise<ChildProcess> {
  const child = spawn(program, args);
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child, 'spawn');
  return child;
}

async function kill(child: ChildProcess): Promise<void> {
  child.kill('SIGKILL');
  await once(child, 'exit');
}

function track(...trackers) {
  const messages: string[] = [];
  const journal = { log: (_level, _code, message) => void messages.push(message) };
  const tracked = new TrackedProcesses({ clock: systemClock, journal, processTable, onChange: () => {} });
  onTestFinished(() => tracked.configure([]));
  const defaults = { name: NAME, quorum: 1, delayMs: 0, forkDelayMs: 0, weight: 0, reverse: false };
  tracked.configure(trackers.map((settings) => ({ ...defaults, ...settings })));
  const listStates = () => Object.values(tracked.states());
  return { tracked, messages, listStates, expectStates: (...states) => expect.poll(listStates, WAIT).toEqual(states) };
}

it('is up while the number of processes is between quorum and quorum_max', async () => {
  const { tracked, expectStates } = track({}, { quorum: 2 }, { quorumMax: 1 }, { quorum: 0, quorumMax: 0 });
  await expectStates('down', 'down', 'down', 'up');
  const first = await start();
  await expectStates('up', 'down', 'up', 'down');
  const second = await start();
  await expectStates('up', 'up', 'down', 'down');
  await kill(first);
  await expectStates('up', 'down', 'up', 'down');
  const listProblems = () => Object.keys(tracked.states()).map((name) => tracked.getProblem(name));
  await expect
    .poll(listProblems, WAIT)
    .toEqual([null, '1 matching process is running', null, '1 matching process is running']);
  await kill(second);
  await expectStates('down', 'down', 'down', 'up');
});

it('compares the command line', async () => {
  await start();
  const cases = [
    ['up', {}],
    ['down', { name: NAME }],
    ['up', { args: ['100', '200'] }],
    ['down', { args: ['100'] }],
    ['down', { args: [] }],
    ['up', { args: ['100'], argsMatch: 'leading' }],
    ['down', { args: ['100', '2'], argsMatch: 'leading' }],
    ['up', { args: ['100', '2'], argsMatch: 'prefix' }],
    ['down', { args: ['1', '2'], argsMatch: 'prefix' }],
  ] as const;
  const { expectStates } = track(...cases.map(([, settings]) => ({ name: PROGRAM, fullCommand: true, ...settings })));
  await expectStates(...cases.map(([state]) => state));
});

it('does not count a zombie', async () => {
  const parent = await start('/bin/sh', ['-c', '"$0" 100 & echo $!; exec sleep 100', PROGRAM]);
  const pid = Number(await once(parent.stdout, 'data'));
  const { expectStates } = track({});
  await expectStates('up').finally(() => signalProcess(pid, 'SIGKILL'));
  await expectStates('down');
  expect(readFileSync(`/proc/${pid}/stat`, 'utf8')).toContain(`(${NAME}) Z`);
});

it('waits for `delay` after an exit and for `fork_delay` after a start', async () => {
  const child = await start();
  const hourMs = 3_600_000;
  const { messages, expectStates } = track({}, { delayMs: hourMs }, { delayMs: 300, forkDelayMs: hourMs });
  await expectStates('up', 'up', 'up');
  await kill(child);
  await expectStates('down', 'up', 'down');
  await start();
  await expectStates('up', 'up', 'down');
  expect(messages).toHaveLength(3);
});
