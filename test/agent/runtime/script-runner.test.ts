import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createProgramRunner, createScriptRunner } from '../../../src/agent/runtime/script-runner.ts';

const helper = join(import.meta.dirname, '../../../dist/native', process.arch, 'lvs-run');
const folder = mkdtempSync(join(tmpdir(), 'script-'));
chmodSync(folder, 0o755);
afterAll(() => rmSync(folder, { recursive: true }));

const run = (
  argv: readonly string[],
  { timeoutMs = 5_000, user = 'nobody', signal = new AbortController().signal } = {},
) => createScriptRunner(helper)({ run: argv, user, timeoutMs }, signal);

describe('a script', { tags: ['root'] }, () => {
  beforeAll(() => {
    execFileSync(process.execPath, [join(import.meta.dirname, '../../../bin/build-native.ts')], { stdio: 'ignore' });
  }, 60_000);

  it('succeeds with exit code 0, and otherwise reports the exit status and stderr', async () => {
    expect(await run(['/bin/true'])).toBeUndefined();
    expect(await run(['/bin/sh', '-c', 'echo broken >&2; exit 3'])).toBe('/bin/sh exited with code 3: broken');
    expect(await run(['/bin/sh', '-c', 'kill -9 $$'])).toBe('/bin/sh was killed by SIGKILL');
    expect(await run(['/no/such'])).toMatch(/^\/no\/such exited with code 127: lvs-run: .*No such file/);
  });

  it('fails if it cannot be spawned', async () => {
    expect(await run(['/bin/true', 'a\0b'])).toMatch(/^\/bin\/true could not be started: .*null bytes/);
  });

  it("runs as its user, without capabilities and without the agent's environment", async () => {
    const file = join(folder, 'seen');
    writeFileSync(file, '');
    chmodSync(file, 0o666);
    expect(await run(['/bin/sh', '-c', `{ id -un; grep Cap /proc/self/status; env; } > ${file}`])).toBeUndefined();
    const seen = readFileSync(file, 'utf8');
    expect(seen).toMatch(/^nobody\n/);
    for (const set of ['CapInh', 'CapPrm', 'CapEff', 'CapAmb']) expect(seen).toMatch(new RegExp(`${set}:\t0{16}\n`));
    expect(seen).not.toMatch(/^(NODE|npm|VITEST)/m);
  });

  it('is killed on timeout, together with its child processes', async () => {
    const file = join(folder, 'pid');
    writeFileSync(file, '');
    chmodSync(file, 0o666);
    const script = `trap '' TERM; sleep 60 & echo $! > ${file}; wait; sleep 60`;
    expect(await run(['/bin/sh', '-c', script], { timeoutMs: 2_000 })).toBe('/bin/sh timed out after 2000 ms');
    const pid = readFileSync(file, 'utf8').trim();
    await expect.poll(() => isAlive(Number(pid))).toBe(false);
  });

  it('leaves no background processes behind', async () => {
    const file = join(folder, 'left');
    writeFileSync(file, '');
    chmodSync(file, 0o666);
    expect(await run(['/bin/sh', '-c', `sleep 60 & echo $! > ${file}`])).toBeUndefined();
    await expect.poll(() => isAlive(Number(readFileSync(file, 'utf8').trim()))).toBe(false);
  });

  it('is terminated immediately when aborted', async () => {
    const aborter = new AbortController();
    const pending = run(['/bin/sleep', '60'], { signal: aborter.signal });
    setImmediate(() => aborter.abort());
    expect(await pending).toBe('/bin/sleep was stopped');
  });

  it('receives extra environment variables and has the end of its output captured on request', async () => {
    const line = 'i=0; while [ $i -lt 900 ]; do echo line $i; i=$((i+1)); done; echo "$WORD" >&2; exit 4';
    const program = { run: ['/bin/sh', '-c', line], user: 'nobody', timeoutMs: 5_000, keepsOutput: true };
    const never = new AbortController().signal;
    const { problem, output } = await createProgramRunner(helper)({ ...program, environment: { WORD: 'bye' } }, never);
    expect(output.length).toBeLessThanOrEqual(4_000);
    expect(output).toMatch(/line 898\nline 899\n/);
    expect(output).toContain('bye\n');
    expect(problem).toMatch(/^\/bin\/sh exited with code 4: /);
    expect(problem?.length).toBeLessThan(500);
  });

  it('keeps running after the caller has stopped waiting', async () => {
    const [start, done] = ['start', 'done'].map((name) => join(folder, name));
    const line = `until [ -e ${start} ]; do sleep 0.05; done; touch ${done}`;
    const program = { run: ['/bin/sh', '-c', line], user: 'root', timeoutMs: 9_000, waitMs: 100 };
    const { ending, exitCode } = await createProgramRunner(helper)(program, new AbortController().signal);
    expect([exitCode, existsSync(done)]).toEqual([null, false]);
    writeFileSync(start, '');
    expect([(await ending)?.exitCode, existsSync(done)]).toEqual([0, true]);
  });

  it('gets the variables of env, and its output has no secret', async () => {
    const env = { REGION: 'west', HOME: '/tmp', TOKEN: { source: 'literal', value: 'Bearer t0ps3cret' } };
    const line = `echo "$REGION $HOME \${#TOKEN} $TOKEN \${TOKEN#* }" >&2; exit 1`;
    const program = { run: ['/bin/sh', '-c', line], user: 'root', timeoutMs: 9_000, env };
    const { problem } = await createProgramRunner(helper)(program, new AbortController().signal);
    expect(problem).toBe('/bin/sh exited with code 1: west /tmp 16 *** ***');
  });

  it("has only the agent's capabilities as root, and the group that is set", async () => {
    const program = { run: ['cat', '/proc/self/status'], user: 'root', group: 'adm', timeoutMs: 5_000 };
    const { output } = await createProgramRunner(helper)({ ...program, keepsOutput: true }, AbortSignal.timeout(9_000));
    const AGENT_CAPABILITIES = 0x35e0n;
    const toMask = (status: string): bigint => BigInt(`0x${/^CapEff:\s+(\w+)/m.exec(status)?.[1]}`);
    expect(toMask(output)).toBe(toMask(readFileSync('/proc/self/status', 'utf8')) & AGENT_CAPABILITIES);
    expect(output).toMatch(/^Gid:\s+[1-9]/m);
  });

  it.each([
    ['touch /etc/passwd', /Permission denied \(the command runs as nobody in the agent's sandbox.*`unconfined: true`/],
    ['setsid -f sleep 2; exit 1', /\(the command left background processes.*`unconfined: true`\)$/],
    ['sleep 0; exit 1', /code 1$/],
  ])('gets a hint only if the sandbox can be the cause: %s', async (text, expected) => {
    expect(await run(['/bin/sh', '-c', text])).toMatch(expected);
  });

  it('fails if lvs-run is missing', async () => {
    const script = { run: ['true'], user: 'nobody', timeoutMs: 5_000 };
    expect(await createScriptRunner('/no/lvs-run')(script, AbortSignal.timeout(9_000))).toMatch(/started: .*ENOENT/);
  });

  it('does not start if already aborted', async () => {
    const gone = AbortSignal.abort();
    expect(await run(['/bin/true'], { signal: gone })).toBe('/bin/true was not started');
  });

  it('does not run as root if other users can modify it', async () => {
    const file = join(folder, 'own.sh');
    writeFileSync(file, '#!/bin/sh\nexit 0\n');
    chmodSync(file, 0o777);
    expect(await run([file], { user: 'root' })).toBe(
      `refusing to run ${file} as root: ${file} can be modified by a non-root user`,
    );
    chmodSync(file, 0o755);
    expect(await run([file], { user: 'root' })).toBeUndefined();
  });
});

/** A zombie process counts as dead. */
function isAlive(pid: number): boolean {
  try {
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
}
