/** Runs the lock scripts in real shells. ss(8) is faked, because real sockets would require an sshd. */
// @module-tag dash

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  buildAcquireScript,
  buildBreakScript,
  buildInspectScript,
  buildReleaseScript,
} from '../../../src/controller/reach/lock-script.ts';

let root = '';
let folder = '';
const started: ChildProcess[] = [];

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'lock-'));
  folder = join(root, 'lock');
});

afterEach(() => {
  for (const child of started.splice(0)) child.kill('SIGKILL');
  rmSync(root, { recursive: true });
});

/** Fakes `ss -Htnpi` from iproute2 6.1: one line for the socket and one for its statistics. */
function fakeSs(pid: number, figures: string): string {
  const bin = join(root, 'bin');
  mkdirSync(bin);
  const text = `ESTAB 0 0 10.77.0.12:22 10.77.0.254:40000 users:(("sshd",pid=${pid},fd=4))
	 cubic wscale:10,6 rto:220 rtt:11/15 cwnd:10 bytes_sent:5577 ${figures} rcv_space:14480
ESTAB 0 0 10.77.0.12:22 10.77.0.254:50000 users:(("sshd",pid=1,fd=4))
	 cubic wscale:10,6 rto:220 cwnd:10 lastsnd:99999 lastrcv:99999 lastack:99999`;
  writeFileSync(join(bin, 'ss'), `#!/bin/sh\ncat <<'END'\n${text}\nEND\n`, { mode: 0o755 });
  return bin;
}

/** Starts a shell that holds the lock, under a parent process that represents sshd. */
async function startHolder(): Promise<{
  readonly sshd: number;
  readonly shell: number;
  readonly ended: Promise<unknown>;
}> {
  const inner = `${buildAcquireScript(folder, '{"token":"old","who":"other"}')}\necho $$; read -r _`;
  const child = spawn('sh', ['-c', 'sh -c "$0"; :', inner], { stdio: ['pipe', 'pipe', 'inherit'] });
  started.push(child);
  const [printed] = await once(child.stdout, 'data');
  return { sshd: child.pid, shell: Number(String(printed)), ended: once(child, 'exit') };
}

const isAlive = (pid: number) =>
  existsSync(`/proc/${pid}`) && !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));

describe.each([
  ['dash', ['-u']],
  ['bash', ['--posix', '-u']],
] as const)('%s', (program, options) => {
  const sh = (text: string, bin = '') =>
    execFileSync(program, [...options, '-c', `f() {\n${text}\n}\nf </dev/null`], {
      encoding: 'utf8',
      stdio: 'pipe',
      env: { PATH: `${bin}:${process.env['PATH']}` },
    });
  const take = (bin?: string) => sh(buildAcquireScript(folder, '{"token":"new","who":"me"}'), bin);

  it('gives a stale lock to only one of two concurrent runs', () => {
    take();
    const bin = join(root, 'bin');
    mkdirSync(bin);
    // The second run arrives just before the first one renames the stale lock.
    const second = `PATH=\${PATH#*:}\n(${buildAcquireScript(folder, '{"token":"second"}')}) >${root}/second\nexec mv "$@"`;
    writeFileSync(join(bin, 'mv'), `#!/bin/sh\n${second}\n`, { mode: 0o755 });
    expect(take(bin)).toBe('');
    expect(readFileSync(join(root, 'second'), 'utf8')).toMatch(/^held/);
  });

  it('acquires a free lock and releases only its own', () => {
    expect(take()).toBe('');
    sh(buildReleaseScript(folder, 'other'));
    expect(existsSync(folder)).toBe(true);
    sh(buildReleaseScript(folder, 'new'));
    expect(existsSync(folder)).toBe(false);
    sh(buildReleaseScript(folder, 'new'));
  });

  it('takes over the lock of a shell that has exited', () => {
    take();
    expect(take()).toBe('');
  });

  it.each([
    ['received data recently', 'lastsnd:90000 lastrcv:400 lastack:70'],
    ['received an ACK recently', 'lastsnd:90000 lastrcv:90000 lastack:29000'],
    ['received data this millisecond, so that ss omits lastrcv', 'lastsnd:4 lastack:70000'],
  ])('keeps the lock of a shell whose connection %s', async (_what, figures) => {
    const { sshd, shell } = await startHolder();
    expect(take(fakeSs(sshd, figures))).toBe('held\n{"token":"old","who":"other"}\n');
    expect(isAlive(shell)).toBe(true);
  });

  it('keeps the lock of a shell whose connection is not found', async () => {
    await startHolder();
    expect(take(fakeSs(1, 'lastsnd:99999 lastrcv:99999 lastack:99999'))).toContain('held');
  });

  it.each(['lastsnd:99999 lastrcv:30001 lastack:50000', 'lastsnd:4 lastrcv:1.2e+06 lastack:1.2e+06'])(
    'kills a shell whose connection is dead (%s) and takes over its lock',
    async (figures) => {
      const { sshd, shell, ended } = await startHolder();
      expect(take(fakeSs(sshd, figures))).toBe('');
      await ended;
      await expect.poll(() => isAlive(shell)).toBe(false);
      expect(readFileSync(join(folder, 'holder'), 'utf8')).toContain('"new"');
    },
  );

  it('reports the holder and whether its shell is running, disconnected or gone', async () => {
    expect(sh(buildInspectScript(folder))).toBe('');
    take();
    expect(sh(buildInspectScript(folder))).toBe('gone\n{"token":"new","who":"me"}\n');
    const { sshd } = await startHolder();
    expect(sh(buildInspectScript(folder))).toBe('lives\n{"token":"old","who":"other"}\n');
    const silent = fakeSs(sshd, 'lastsnd:99999 lastrcv:99999 lastack:99999');
    expect(sh(buildInspectScript(folder), silent)).toMatch(/^deaf\n/);
  });

  it('breaks a lock by killing its shell, and does nothing if there is no lock', async () => {
    sh(buildBreakScript(folder));
    const { shell, ended } = await startHolder();
    sh(buildBreakScript(folder));
    await ended;
    expect(isAlive(shell)).toBe(false);
    expect(existsSync(folder)).toBe(false);
  });

  it("fails if the lock's parent folder does not exist", () => {
    rmSync(root, { recursive: true });
    expect(() => take()).toThrow(/No such file/);
    mkdirSync(root);
  });
});

it.each(['dash', 'bash'])(
  '%s holds, sweeps and releases the lock on a full disk',
  { tags: ['root', 'namespaces'] },
  (shell) => {
    const acquire = (token: string) => buildAcquireScript(folder, JSON.stringify({ token, who: 'ann' }));
    // Each argument runs in a shell of its own, except that the first one stays alive while it runs the second.
    const script = `mount -t tmpfs -o size=4k none "$1" && head -c 4096 /dev/zero >"$1/fill" || exit
    ${shell} -uc "$2"'; "$0" -uc "$1"; :' ${shell} "$3"
    ${shell} -uc "$4"; ls "$1"`;
    const sweepAndRelease = `${acquire('third')}\n${buildInspectScript(folder)}\n${buildReleaseScript(folder, 'third')}`;
    const args = ['--mount', 'sh', '-c', script, 'sh', root, acquire('first'), acquire('second'), sweepAndRelease];
    expect(execFileSync('unshare', args, { encoding: 'utf8' })).toBe(
      'held\n{"token":"first"}\nlives\n{"token":"third"}\nfill\n',
    );
  },
);
