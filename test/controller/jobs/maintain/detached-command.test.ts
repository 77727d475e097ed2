/** Runs the detached command scripts with the local sh. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, vi } from 'vitest';
import {
  CLEAN_UP_SCRIPT,
  classifyCommandStatus,
  IS_FINISHED_SCRIPT,
  POLL_SCRIPT,
  parseCommandStatus,
  START_SCRIPT,
} from '../../../../src/controller/jobs/maintain/detached-command.ts';

const top = mkdtempSync(join(tmpdir(), 'lvsctl-work-'));
afterAll(() => rmSync(top, { recursive: true, force: true }));

function scripts(name: string) {
  const folder = join(top, name);
  const now = String(Math.floor(Date.now() / 1000));
  const run = (script: string, ...args: string[]): string =>
    execFileSync(
      '/bin/sh',
      ['-c', script.replaceAll('/run/systemd/shutdown/scheduled', `${folder}.scheduled`), 'sh', folder, ...args],
      { encoding: 'utf8' },
    );
  const look = (seen = 0) => parseCommandStatus(run(POLL_SCRIPT, String(seen)));
  return {
    folder,
    look,
    start: (command: string) => run(START_SCRIPT, command, now).trim(),
    finished: (command: string, later = 0) => run(IS_FINISHED_SCRIPT, command, String(Number(now) + later)).trim(),
    forget: () => run(CLEAN_UP_SCRIPT),
    ended: () => vi.waitUntil(() => look()?.isRunning === false, { timeout: 20_000 }),
  };
}

describe('a detached command', () => {
  it('keeps running, is not started twice, and blocks other commands', async () => {
    const { folder, start, look, ended, forget } = scripts('running');
    const command = `echo "it's" begun; until [ -e '${folder}/go' ]; do sleep 0.05; done; echo over >&2; exit 7`;
    expect(start(command)).toBe('begun');
    await vi.waitUntil(() => look()?.output !== '', { timeout: 20_000 });
    expect(look()).toMatchObject({ status: null, isRunning: true, output: "it's begun\n", position: 11 });
    expect([start(command), start('echo other')]).toEqual(['runs', `busy\n${command}`]);
    forget();
    writeFileSync(join(folder, 'go'), '');
    await ended();
    expect(look(11)).toMatchObject({ status: 7, isRunning: false, output: 'over\n' });
    expect(start('true')).toBe('begun');
  });

  it('is not repeated within a day unless its record is deleted', async () => {
    const { start, ended, finished, forget } = scripts('done');
    start('true');
    await ended();
    expect([start('true'), finished('true'), finished('false'), finished('true', 90_000)]).toEqual([
      'done',
      expect.stringMatching(/^done \d+$/),
      '',
      '',
    ]);
    forget();
    expect(finished('true')).toBe('');
  });
});

describe('a scheduled reboot', () => {
  const schedule = (usec: number) => `USEC=${usec}\nWARN_WALL=1\nMODE=reboot\n`;

  it.each([
    ['M9: is ignored if it was there before the command', 1, null, false],
    ['counts if the command has asked for it', null, 2, true],
    ['counts if the command has changed its time', 1, 2, true],
  ])('%s', async (_title, before, asked, isGoingDown) => {
    const { folder, start, ended, look } = scripts(`scheduled-${before}-${asked}`);
    if (before !== null) writeFileSync(`${folder}.scheduled`, schedule(before));
    start(asked === null ? 'true' : `printf '${schedule(asked)}' >'${folder}.scheduled'`);
    await ended();
    expect(look()).toMatchObject({ status: 0, isGoingDown });
  });
});

describe('command status', () => {
  const seen = { bootId: 'a', status: null, isRunning: false, isGoingDown: false, output: '', position: 0 };
  it.each([
    ['is running while the process exists', { isRunning: true }, { kind: 'running' }],
    ['is rebooting if the host shuts down after the command', { status: 0, isGoingDown: true }, { kind: 'rebooting' }],
    ['has ended once there is an exit status', { status: 3 }, { kind: 'ended', status: 3, hasRebooted: false }],
    [
      'has ended after a reboot if the boot ID changed',
      { bootId: 'b', status: 0 },
      { kind: 'ended', status: 0, hasRebooted: true },
    ],
    ['is broken off if the command was killed', {}, { kind: 'broken-off', hasRebooted: false }],
    ['is broken off if the host lost power', { bootId: 'b' }, { kind: 'broken-off', hasRebooted: true }],
  ])('%s', (_title, change, judgement) => {
    expect(classifyCommandStatus({ ...seen, ...change }, 'a')).toEqual(judgement);
  });

  it('is null for unexpected output', () => {
    expect(parseCommandStatus('Welcome!\n')).toBeNull();
  });
});
