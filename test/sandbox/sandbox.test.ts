/** The sandbox of this test run stands for the machine, so a leak would do no harm. */
// @module-tag root
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { inSandbox, isInSandbox, WITH_OWN_PROC } from './sandbox.ts';

function start(script: string) {
  const [file, ...args] = inSandbox(['sh', '-c', script]);
  return execa(file, args, { reject: false, all: true, timeout: 60_000, env: { LC_ALL: 'C' } });
}

it('holds this test', () => {
  expect(isInSandbox()).toBe(true);
  expect(readFileSync('/proc/1/cmdline', 'utf8')).toContain('set-up.sh');
});

it('keeps the files that a test writes in /var/lib, /run, /tmp and the state folder to itself', async () => {
  const paths = ['/var/lib', '/run', '/tmp', '/var/tmp', '/dev/shm', `${homedir()}/.local/state/lvsctl`].map(
    (folder) => `${folder}/planted`,
  );
  expect(await start(`touch ${paths.join(' ')}`)).toMatchObject({ exitCode: 0, all: '' });
  expect(paths.filter(existsSync)).toEqual([]);
});

it.each(['/etc', '/usr/local', '/dev', homedir()])('makes %s read-only', async (folder) => {
  expect((await start(`touch ${folder}/planted`)).all).toContain('Read-only file system');
});

it.each([
  ['', 'its own /proc'],
  [`unshare --mount --pid --fork ${WITH_OWN_PROC}`, 'the /proc of a test host'],
])('refuses to set a sysctl of the machine with %j, in %s', async (prefix) => {
  const script = 'value=$(cat /proc/sys/vm/swappiness); /bin/echo $value | tee /proc/sys/vm/swappiness';
  expect((await start(`${prefix} sh -c '${script}'`)).all).toContain('Read-only file system');
});

it('has a network and network sysctls of its own', async () => {
  const path = '/proc/sys/net/ipv4/ip_default_ttl';
  const before = readFileSync(path, 'utf8');
  const { all } = await start(`echo 33 >${path}; cat ${path}; ip -o link | cut -d: -f2; ip route`);
  expect(all.split('\n').slice(0, 2)).toEqual(['33', ' lo']);
  expect(all).not.toContain('default');
  expect(readFileSync(path, 'utf8')).toBe(before);
});

it('lets no signal out', async () => {
  const outside = execa('cat', { reject: false });
  onTestFinished(() => void outside.kill());
  await start(`kill -KILL ${outside.pid}`);
  outside.stdin.end('alive');
  expect(await outside).toMatchObject({ exitCode: 0, stdout: 'alive' });
});

it('kills a process that works at real-time priority', async () => {
  // The kernel notices it after a few ticks without a sleep. The loop would need about a second.
  const { stdout } = await start(`chrt --rr 1 sh -c 'i=0; while [ $i -lt 1000000 ]; do i=$((i + 1)); done'; echo $?`);
  // A machine that grants no real-time priority makes chrt fail with 1.
  expect(['137', '1']).toContain(stdout);
});

it.each(['SIGTERM', 'SIGKILL'])('ends with all its processes after %s', async (signal) => {
  const marker = `sleep 600.${process.pid}`;
  const count = async () => (await execa('pgrep', ['-cxf', marker], { reject: false })).stdout;
  const sandbox = start(`setsid ${marker} & trap '' TERM; ${marker}`);
  await expect.poll(count).toBe('2');
  sandbox.kill(signal);
  await expect.poll(count).toBe('0');
});
