/** Tests the ordering, limits and persistence of notify commands, using fake commands that the test finishes. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  listVrrpSubjects,
  type NotifiedState,
  type VrrpSubject,
} from '../../../../src/agent/notify/instances-and-sync-groups.ts';
import { LastNotifiedStore } from '../../../../src/agent/notify/last-notified-store.ts';
import { Notifier } from '../../../../src/agent/notify/scripts/notifier.ts';
import type { StateChange } from '../../../../src/agent/notify/state-changes.ts';
import { Journal } from '../../../../src/agent/runtime/journal.ts';
import type { Program, ProgramResult } from '../../../../src/agent/runtime/script-runner.ts';
import type { NotifyConfig } from '../../../../src/model/config/schema/notify.ts';
import { FakeClock } from '../../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../../runtime-fixture.ts';
import { configuration, instance } from '../../vrrp/protocol/config-fixtures.ts';

interface Running {
  readonly commandLine: string;
  readonly end: (ended?: Partial<ProgramResult>) => void;
}

const NOTIFY: NotifyConfig = {
  master: ['/m'],
  backup: ['/b'],
  fault: ['/f'],
  stop: ['/s'],
  any: null,
  user: 'lvs-script',
};

let folder: string;
let clock: FakeClock;
let lines: string[];
let startedCommands: string[];
let running: Running[];
let subject: VrrpSubject;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'notifier-'));
  clock = new FakeClock();
  [lines, startedCommands, running] = [[], [], []];
  subject = createSubject(NOTIFY);
});
afterEach(() => rmSync(folder, { recursive: true }));

function createSubject(notify: NotifyConfig): VrrpSubject {
  return listVrrpSubjects(configuration([instance({ notify })]), 'a')[0]!;
}

/** Creates a notifier as at agent start-up. The commands of the previous process no longer run. */
function createNotifier(): Notifier {
  running = [];
  const journal = new Journal(
    (line) => lines.push(line),
    () => 0,
  );
  const run = ({ run: argv }: Program, signal: AbortSignal): Promise<ProgramResult> => {
    const { promise, resolve } = Promise.withResolvers<ProgramResult>();
    const commandLine = argv.join(' ');
    startedCommands.push(commandLine);
    const end = (ended: Partial<ProgramResult> = {}): void => {
      running = running.filter((candidate) => candidate.end !== end);
      resolve({ problem: undefined, exitCode: 0, output: '', ...ended });
    };
    running.push({ commandLine, end });
    signal.addEventListener('abort', () => end({ problem: 'was stopped' }));
    return promise;
  };
  const lastNotified = new LastNotifiedStore(createRuntime({ journal }), join(folder, 'notified.json'));
  const notifier = new Notifier({ clock, journal, run, lastNotified });
  notifier.configure({ cluster: 'c', director: 'a' }, [subject]);
  return notifier;
}

const stateChange = (to: NotifiedState, seen: StateChange['seen'] = 'transition', of = subject): StateChange => ({
  subject: of,
  to,
  cause: 'test',
  priority: 100,
  at: 0,
  seen,
});
const nextTick = () => new Promise((resolve) => setImmediate(resolve));
/** Finishes the running commands, and those that start after them, until none are left. */
async function finish(): Promise<void> {
  for (await nextTick(); running.length > 0; await nextTick()) running[0]?.end();
}
const readStoredState = () => JSON.parse(readFileSync(join(folder, 'notified.json'), 'utf8'))['INSTANCE public'];

describe('the lower_priority command', () => {
  beforeEach(() => {
    subject = createSubject({ ...NOTIFY, lowerPriority: ['/reclaim'] });
  });

  it('waits for the master command, and runs once more for all events during its run', async () => {
    const notifier = createNotifier();
    notifier.onStateChange(stateChange('MASTER'));
    notifier.onLowerPriority(stateChange('MASTER'));
    running[0]?.end();
    await nextTick();
    for (let count = 0; count < 20; count++) notifier.onLowerPriority(stateChange('MASTER'));
    await finish();
    expect(startedCommands).toEqual(['/m', '/reclaim', '/reclaim']);
  });

  it('does not run after the director has lost the MASTER role', async () => {
    const notifier = createNotifier();
    notifier.onStateChange(stateChange('MASTER'));
    notifier.onLowerPriority(stateChange('MASTER'));
    notifier.onStateChange(stateChange('BACKUP'));
    notifier.onLowerPriority(stateChange('MASTER'));
    await finish();
    expect(startedCommands).toEqual(['/m', '/b']);
  });
});

describe('commands', () => {
  it('pass `name` in place of the name of the instance', async () => {
    subject = createSubject({ ...NOTIFY, any: ['/any'], name: 'VI:1' });
    createNotifier().onStateChange(stateChange('MASTER'));
    await finish();
    expect(startedCommands).toEqual(['/m', '/any INSTANCE VI:1 MASTER 100']);
  });

  it('run one at a time, in the order of the state changes', async () => {
    const notifier = createNotifier();
    for (const to of ['BACKUP', 'MASTER', 'FAULT'] as const) notifier.onStateChange(stateChange(to));
    await nextTick();
    expect(running.map(({ commandLine }) => commandLine)).toEqual(['/b']);
    running[0]?.end();
    await nextTick();
    expect(running.map(({ commandLine }) => commandLine)).toEqual(['/m']);
    await finish();
    expect(startedCommands).toEqual(['/b', '/m', '/f']);
  });

  it('of different instances do not wait for each other', async () => {
    const notifier = createNotifier();
    const other = { ...subject, name: 'other' };
    notifier.configure({ cluster: 'c', director: 'a' }, [subject, other]);
    notifier.onStateChange(stateChange('MASTER'));
    notifier.onStateChange(stateChange('BACKUP', 'transition', other));
    await nextTick();
    expect(running.map(({ commandLine }) => commandLine)).toEqual(['/m', '/b']);
  });

  it('run once if the same state is reported twice', async () => {
    const notifier = createNotifier();
    notifier.onStateChange(stateChange('MASTER'));
    notifier.onStateChange(stateChange('MASTER', 'found'));
    await finish();
    notifier.onStateChange(stateChange('MASTER', 'found'));
    await finish();
    expect(startedCommands).toEqual(['/m']);
  });

  it('are logged with the end of their output, and a failure does not block the next one', async () => {
    const notifier = createNotifier();
    notifier.onStateChange(stateChange('BACKUP'));
    notifier.onStateChange(stateChange('MASTER'));
    await nextTick();
    running[0]?.end({ problem: '/b exited with code 3: no route' });
    await nextTick();
    running[0]?.end({ output: `${'x\n'.repeat(100)}announced\n` });
    await finish();
    expect(lines[0]).toMatch(
      /^<4>notify command "backup" for public \(BACKUP\) failed: \/b exited with code 3: no route /,
    );
    expect(lines[1]).toMatch(
      /^<6>notify command "master" for public \(MASTER\) succeeded: x \| x \| x \| x \| announced kind=notify/,
    );
  });

  it('come from the active configuration, even for a change that was queued earlier', async () => {
    const notifier = createNotifier();
    notifier.onStateChange(stateChange('BACKUP'));
    notifier.onStateChange(stateChange('MASTER'));
    notifier.configure({ cluster: 'c', director: 'a' }, [createSubject({ ...NOTIFY, master: ['/other'] })]);
    await finish();
    expect(startedCommands).toEqual(['/b', '/other']);
  });

  it('are skipped, with a warning, when an instance flaps faster than they run', async () => {
    const notifier = createNotifier();
    for (let index = 0; index < 51; index++) notifier.onStateChange(stateChange(index % 2 === 0 ? 'MASTER' : 'BACKUP'));
    await finish();
    expect(startedCommands.length).toBeLessThan(12);
    expect(startedCommands[0]).toBe('/m');
    expect(startedCommands.at(-1)).toBe('/m');
    expect(lines.find((line) => line.includes('code=notify.states_skipped'))).toMatch(
      /^<4>public: skipped the notify commands for BACKUP, MASTER, .* because the state changes faster than the commands run/,
    );
  });
});

describe('a restart', () => {
  it('runs nothing for a state whose commands have finished', async () => {
    const first = createNotifier();
    first.onStateChange(stateChange('MASTER'));
    await finish();
    await first.stop(false, 0);
    expect(readStoredState()).toEqual({ state: 'MASTER', left: [] });
    const second = createNotifier();
    second.onStateChange(stateChange('MASTER', 'found'));
    await finish();
    expect(startedCommands).toEqual(['/m']);
  });

  it('notifies and logs a change that happened during the downtime', async () => {
    const first = createNotifier();
    first.onStateChange(stateChange('MASTER'));
    await finish();
    await first.stop(false, 0);
    createNotifier().onStateChange(stateChange('FAULT', 'found'));
    await finish();
    expect(startedCommands).toEqual(['/m', '/f']);
    expect(lines.at(-2)).toMatch(
      /^<5>public is FAULT, but the last notified state was MASTER; any states in between were missed/,
    );
  });

  it('lets the running command finish and leaves queued changes to the next process', async () => {
    const first = createNotifier();
    first.onStateChange(stateChange('BACKUP'));
    first.onStateChange(stateChange('MASTER'));
    await nextTick();
    const stopped = first.stop(false, 0);
    running[0]?.end();
    await stopped;
    expect(startedCommands).toEqual(['/b']);
    expect(lines.some((line) => line.includes('will notify the current state afterwards'))).toBe(true);
    createNotifier().onStateChange(stateChange('MASTER', 'found'));
    await finish();
    expect(startedCommands).toEqual(['/b', '/m']);
  });

  it.each<[string, (notifier: Notifier) => Promise<unknown>]>([
    [
      'that times out',
      (notifier) => Promise.all([notifier.stop(false, 0), nextTick().then(() => clock.advance(5_000))]),
    ],
    ['after a crash', () => nextTick()],
  ])('%s repeats the interrupted command but not the finished ones', async (_how, end) => {
    subject = createSubject({ ...NOTIFY, any: ['/any'] });
    const first = createNotifier();
    first.onStateChange(stateChange('MASTER'));
    await nextTick();
    running[0]?.end();
    await nextTick();
    expect(running.map(({ commandLine }) => commandLine)).toEqual(['/any INSTANCE public MASTER 100']);
    await end(first);
    expect(readStoredState()).toEqual({ state: 'MASTER', left: ['any'] });
    startedCommands = [];
    createNotifier().onStateChange(stateChange('MASTER', 'found'));
    await finish();
    expect(startedCommands).toEqual(['/any INSTANCE public MASTER 100']);
    expect(lines.some((line) => line.includes('the previous agent process did not finish: any '))).toBe(true);
    expect(readStoredState()).toEqual({ state: 'MASTER', left: [] });
  });

  it('after a crash runs the command of the current state if the state has changed', async () => {
    createNotifier().onStateChange(stateChange('FAULT'));
    await nextTick();
    createNotifier().onStateChange(stateChange('MASTER', 'found'));
    await finish();
    expect(startedCommands).toEqual(['/f', '/m']);
  });

  it('with a corrupt state file logs an error and notifies the current state', async () => {
    writeFileSync(join(folder, 'notified.json'), '{"INSTANCE public": {"state": "KING"}}');
    createNotifier().onStateChange(stateChange('MASTER', 'found'));
    await finish();
    expect(startedCommands).toEqual(['/m']);
    expect(lines[0]).toMatch(/^<3>cannot read .*notified\.json/);
  });
});

describe('a permanent stop', () => {
  it('runs `stop` after the running command and skips queued changes', async () => {
    const notifier = createNotifier();
    for (const to of ['BACKUP', 'MASTER', 'FAULT'] as const) notifier.onStateChange(stateChange(to));
    await nextTick();
    const stopped = notifier.stop(true, 0);
    await finish();
    await stopped;
    expect(startedCommands).toEqual(['/b', '/s']);
    expect(readStoredState()).toEqual({ state: 'STOP', left: [] });
  });

  it('aborts the running command after 5 s and `stop` after 14 s', async () => {
    const notifier = createNotifier();
    notifier.onStateChange(stateChange('MASTER'));
    await nextTick();
    const stopped = notifier.stop(true, 0);
    clock.advance(5_000);
    await nextTick();
    expect(running.map(({ commandLine }) => commandLine)).toEqual(['/s']);
    clock.advance(8_999);
    await nextTick();
    expect(running).toHaveLength(1);
    clock.advance(1);
    await stopped;
    expect(readStoredState()).toEqual({ state: 'STOP', left: ['stop'] });
  });

  it('runs `stop` once, even if the VRRP process also reports STOP, and nothing afterwards', async () => {
    const notifier = createNotifier();
    notifier.onStateChange(stateChange('MASTER'));
    notifier.onStateChange(stateChange('STOP'));
    const stopped = notifier.stop(true, 0);
    notifier.onStateChange(stateChange('BACKUP'));
    await finish();
    await stopped;
    expect(startedCommands).toEqual(['/m', '/s']);
  });

  it('runs nothing for an instance that was never notified', async () => {
    await createNotifier().stop(true, 0);
    expect(startedCommands).toEqual([]);
  });

  it('forgets a removed instance after notifying STOP', async () => {
    const notifier = createNotifier();
    notifier.onStateChange(stateChange('MASTER'));
    await finish();
    notifier.configure({ cluster: 'c', director: 'a' }, []);
    notifier.onStateChange(stateChange('STOP'));
    await finish();
    expect(startedCommands).toEqual(['/m', '/s']);
    expect(readStoredState()).toBeUndefined();
  });
});
