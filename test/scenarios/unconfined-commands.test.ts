/** Tests the agent's command runner against the real listener of lvs-unconfined.service, without systemd. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { createProgramRunner, type Program } from '../../src/agent/runtime/script-runner.ts';
import { toShellCommand } from '../../src/model/config/shell-command.ts';
import { signalGroup } from '../signal-process.ts';

const helper = join(import.meta.dirname, '../../dist/native', process.arch, 'lvs-run');
let folder: string;
let listener: ChildProcess;

const startListener = (): ChildProcess =>
  spawn(helper, ['--listen', join(folder, 'socket'), helper, '--unconfined'], { stdio: 'ignore' });

async function stopListener(): Promise<void> {
  if (listener.kill()) await once(listener, 'exit');
}

function run(text: string, settings: Partial<Program> = {}) {
  const program = { run: toShellCommand(text), user: 'root', timeoutMs: 20_000, keepsOutput: true, ...settings };
  const runProgram = createProgramRunner(helper, join(folder, 'socket'));
  return runProgram({ ...program, unconfined: true }, new AbortController().signal);
}

describe('an unconfined command', { tags: ['root'] }, () => {
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'unconfined-'));
    listener = startListener();
  });
  afterEach(async () => {
    await stopListener();
    rmSync(folder, { recursive: true });
  });

  it('has its user, group and environment, and reports its exit code and output', async () => {
    const settings = { user: 'nobody', group: 'adm', environment: { WORD: 'a b=c' } };
    expect(await run('echo "$(id -un) $(id -gn) $WORD $PWD $NODE_ENV" >/dev/stderr; exit 7', settings)).toEqual({
      exitCode: 7,
      output: 'nobody adm a b=c / \n',
      problem: 'the shell command exited with code 7: nobody adm a b=c /',
    });
  });

  it('keeps the capabilities of the service, and has no blocked signals', async () => {
    const pattern = /^(CapEff|NoNewPrivs):.*$/gm;
    const { output } = await run('', { run: ['cat', '/proc/self/status'] });
    expect(output.match(pattern)).toEqual(readFileSync('/proc/self/status', 'utf8').match(pattern));
    expect(output).toMatch(/^SigBlk:\s+0+$/m);
  });

  it('can start a daemon that keeps writing to its output after the service has stopped', async () => {
    const daemon = `for i in $(seq 600); do echo $i && touch ${folder}/beat; sleep 0.05; done`;
    const { problem, hint, output } = await run(`${daemon} & echo pid $$`);
    onTestFinished(() => void signalGroup(/pid (\d+)/.exec(output)?.[1]));
    expect([problem, hint]).toEqual([undefined, undefined]);
    await stopListener();
    for (const _round of [1, 2]) {
      rmSync(join(folder, 'beat'), { force: true });
      await expect.poll(() => existsSync(join(folder, 'beat'))).toBe(true);
    }
  });

  it('is killed on timeout together with its children, even if it ignores SIGTERM', async () => {
    const { problem, exitCode, output } = await run("trap '' TERM; sleep 60 & echo $!; wait", { timeoutMs: 2_000 });
    expect([problem, exitCode, output]).toEqual([
      'the shell command timed out after 2000 ms',
      null,
      expect.stringMatching(/^\d+\n$/),
    ]);
    const stat = `/proc/${output.trim()}/stat`;
    await expect.poll(() => !existsSync(stat) || readFileSync(stat, 'utf8').includes(') Z ')).toBe(true);
  });

  it('waits for a restarting service, and fails if the service stays away', async () => {
    await run('true');
    await stopListener();
    expect((await run('true', { timeoutMs: 300 })).problem).toMatch(/lvs-unconfined.service does not answer/);
    const pending = run('true');
    listener = startListener();
    expect((await pending).problem).toBeUndefined();
  });
});
