/**
 * Runs `lvsctl drain` and `undrain` over SSH against two agents with fake kernels. Checks output, weights and exit
 * codes.
 */
import { randomInt } from 'node:crypto';
import { resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { webTopology } from '../agent/stored-config-fixture.ts';
import { SshDirector, writeClusterFiles } from './ssh-director.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const HTTP = 'tcp 10.77.1.100:80';
const WEB1 = '127.0.0.21:80';
const SERVING = '127.0.0.21:80=1 127.0.0.22:80=2';
const DRAINED = '127.0.0.21:80=0 127.0.0.22:80=2';
/** The peer sync port is fixed, so use random addresses to avoid conflicts with a concurrent run of this test. */
const host = randomInt(1, 250);

const [lb1, lb2] = [new SshDirector('lb1'), new SshDirector('lb2')];
const both = [lb1, lb2] as const;
let files: readonly string[];

beforeAll(async () => {
  const servers = [await lb1.agent.realserver(1), await lb1.agent.realserver(2)];
  const topology = webTopology({ ports: servers.map(({ port }) => port) })
    .replace('eth1: 10.77.1.11', `eth1: 127.9.${host}.11`)
    .replace('eth1: 10.77.1.12', `eth1: 127.9.${host}.12`);
  await Promise.all(both.map((director) => director.start(topology)));
  await Promise.all(both.map((director) => director.listen()));
  files = writeClusterFiles(lb1.agent.folder, topology, both);
});
afterAll(() => Promise.all(both.map((director) => director.end())));
beforeEach(async () => {
  for (const { agent } of both) {
    await agent.request('POST', '/v1/undrain', { realservers: ['web1', 'web2'] });
    await expect.poll(() => agent.weights(), { timeout: 15_000 }).toBe(SERVING);
    agent.ipvs.setCounters(HTTP, WEB1, { active: 0, inactive: 0 });
  }
});

function start(...args: string[]) {
  return execa(process.execPath, [resolve(ROOT, 'dist/cli.js'), ...args, ...files], {
    cwd: '/',
    reject: false,
    stdin: 'ignore',
    timeout: 60_000,
    env: { NO_COLOR: '1', LVSCTL_TOPOLOGY: undefined },
  });
}

const lvsctl = async (...args: string[]) => {
  const { exitCode, stdout, stderr } = await start(...args);
  return { exitCode, stdout, stderr };
};
const setCounters = (counters: { active?: number; inactive?: number }) =>
  lb1.agent.ipvs.setCounters(HTTP, WEB1, counters);
const weights = () => Promise.all(both.map(({ agent }) => agent.weights()));

describe('lvsctl drain', { tags: ['hosts'] }, () => {
  it('drains on every director, and appears in status until undrain', async () => {
    setCounters({ active: 2, inactive: 1 });
    expect(await lvsctl('drain', 'web1', '--reason', 'new kernel', '--for', '2h')).toEqual({
      exitCode: 0,
      stdout:
        'web1 is drained and gets no new connections; remaining connections: 2 active, 1 inactive on lb1; none on lb2',
      stderr: expect.stringMatching(
        /^hint: to wait until it is empty, run lvsctl drain web1 -t \S+ -i \S+ --wait; to return it to service, run lvsctl undrain web1 -t \S+ -i \S+$/,
      ),
    });
    expect(await weights()).toEqual([DRAINED, DRAINED]);
    const { overrides, at } = await lb2.agent.state();
    expect(overrides).toMatchObject([{ realserver: 'web1', service: null, reason: 'new kernel' }]);
    expect(Math.abs((overrides[0]?.until ?? 0) - at - 7_200_000)).toBeLessThan(60_000);
    const status = await lvsctl('status');
    expect(status.stdout).toMatch(/^web1 +all +0 +all directors +\S+ \S+ +\S+ \S+ +\S+@\S+ +new kernel$/m);
    expect(await lvsctl('undrain', 'web1', 'web2')).toEqual({
      exitCode: 0,
      stdout: 'web1 is no longer drained: weight 1 in http\nweb2 is not drained',
      stderr: '',
    });
  });

  it('prints progress until no connections remain with --wait', async () => {
    setCounters({ active: 2 });
    const draining = start('drain', 'web1', '--wait');
    let progress = '';
    draining.stderr?.on('data', (chunk: Buffer) => {
      progress += String(chunk);
    });
    await expect
      .poll(() => progress, { timeout: 30_000 })
      .toMatch(/^\d\d:\d\d:\d\d web1: draining \(9m\d\ds left\): 2 connections left in the directors' entries$/m);
    expect(progress).toContain('because lvsctl cannot log in to the host');
    setCounters({ active: 0 });
    const { exitCode, stdout } = await draining;
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(/^web1 is drained and empty after \S+ s$/);
  });

  it('exits with 3 on timeout and 130 on interrupt, and reports that the drain remains', async () => {
    setCounters({ active: 2 });
    const timedOut = await lvsctl('drain', 'web1', '--timeout', '1s', '--json');
    expect([timedOut.exitCode, JSON.parse(timedOut.stdout)]).toMatchObject([
      3,
      {
        schema: 1,
        cluster: 'test',
        realservers: [
          { realserver: 'web1', services: ['http'], outcome: 'timeout', left: [{ active: 2 }, { active: 0 }] },
        ],
        directors: [
          { director: 'lb1', outcome: 'done' },
          { director: 'lb2', outcome: 'done' },
        ],
      },
    ]);
    expect(timedOut.stderr).toContain(
      'error: web1 is not empty after 1 s and stays drained; remaining: 2 connections\n',
    );
    const draining = start('drain', 'web1', '--wait');
    draining.stderr?.once('data', () => draining.kill('SIGINT'));
    const { exitCode, stderr } = await draining;
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toContain('error: web1 stays drained; remaining: 2 connections\n');
    expect(stderr).toMatch(/; to return it to service, run lvsctl undrain web1 -t \S+ -i \S+$/m);
    expect(await weights()).toEqual([DRAINED, DRAINED]);
  });

  it('refuses to drain the last realserver without --force', async () => {
    expect(await lvsctl('drain', 'web*')).toEqual({
      exitCode: 3,
      stdout: '',
      stderr:
        'error: nothing was drained: service http would lose its quorum: the total weight would drop from 3 to 0, but the quorum is 1\n  use --force to drain anyway',
    });
    expect(await weights()).toEqual([SERVING, SERVING]);
    const { exitCode, stderr } = await lvsctl('drain', 'web*', '--force');
    expect(exitCode).toBe(0);
    expect(stderr).toContain(
      'warning: service http would lose its quorum: the total weight would drop from 3 to 0, but the quorum is 1\n',
    );
    expect(await lb2.agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=0');
  });

  it('refuses to undrain one service of a realserver that is drained in all services', async () => {
    await lvsctl('drain', 'web1');
    const { exitCode, stderr } = await lvsctl('undrain', 'web1', '--service', 'http');
    expect([exitCode, stderr]).toEqual([
      2,
      expect.stringContaining('error: cannot undrain with --service: web1 is drained in all services\n'),
    ]);
    expect(await weights()).toEqual([DRAINED, DRAINED]);
  });

  // This test must be last, because it stops the sshd of lb2.
  it('drains on the reachable director, which passes the drain to the unreachable one', async () => {
    await lb2.ssh.stop();
    const { exitCode, stdout, stderr } = await lvsctl('drain', 'web1');
    expect(exitCode, stderr).toBe(4);
    expect(stdout).toBe(
      'web1 is drained on lb1, but may still get new connections from lb2; remaining connections: none on lb1',
    );
    expect(stderr).toMatch(/^error: lb2 has NOT acknowledged the drain: lb2 .*$/m);
    expect(stderr).toContain('hint: if lb2 is down, it will get the drain from lb1 before it can become MASTER');
    await expect.poll(() => lb2.agent.weights(), { timeout: 15_000 }).toBe(DRAINED);
    expect((await lvsctl('drain', 'web1', '--wait')).stdout).toMatch(
      /^web1 is drained on lb1, but may still get new connections from lb2; /,
    );
    const undrained = await lvsctl('undrain', 'web1');
    expect([undrained.exitCode, undrained.stdout]).toEqual([4, 'web1 is no longer drained: weight 1 in http']);
    await expect.poll(() => lb2.agent.weights(), { timeout: 15_000 }).toBe(SERVING);
  });
});
