/**
 * Interrupts `lvsctl apply` on hosts that run the real agent: with Ctrl-C, by killing lvsctl, or by cutting its
 * connections. The output must be accurate, no file may be partly written, and the next apply must finish the work.
 */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { HEADER_MARK, MANAGED_PATHS } from '../../src/controller/host/desired/managed-file.ts';
import { acquireLock } from '../../src/controller/reach/lock.ts';
import { ROOT } from './lvsctl-runner.ts';
import { type HostName, SystemdCluster } from './systemd-cluster.ts';
import { Terminal } from './terminal.ts';

const HOSTS: readonly HostName[] = ['lb1', 'lb2', 'web1', 'web2'];
const DIRECTORS: readonly HostName[] = ['lb1', 'lb2'];

const INVALIDATE_RELEASE = 'rm /opt/lvs-agent/releases/*/stamp';

let cluster: SystemdCluster;

/** Expects the next apply to succeed, with no changes left to plan and no temporary files or locks left behind. */
async function expectConverges(path: string): Promise<void> {
  const result = await cluster.lvsctl('apply', path, '--yes').ended;
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  const planned = await cluster.lvsctl('plan', path).ended;
  expect(planned.stdout).toMatch(/^Nothing to change$/m);
  const findLeftovers = `find /etc /usr/local /opt /var/lib /run -name '*.lvsctl-new' -o -path '/opt/*/incoming*' -o -name 'lvsctl.lock*'`;
  expect(await Promise.all(HOSTS.map((name) => cluster.sh(name, findLeftovers)))).toEqual(['', '', '', '']);
}

/** Expects every managed file to be complete: the hash in its header must match the rest of the file. */
async function expectIntactFiles(): Promise<void> {
  for (const name of HOSTS) {
    const printed = await cluster.sh(name, `head -v -c 99999 ${Object.values(MANAGED_PATHS).join(' ')} 2>/dev/null; :`);
    const files = [...printed.matchAll(/==> (\/\S+) <==\n([\s\S]*?)(?=\n==> |$(?![\s\S]))/g)];
    expect(files.length, name).toBeGreaterThan(0);
    for (const [, path = '', content = ''] of files) {
      const lines = content.split('\n');
      const at = lines.findIndex((line) => line.startsWith(HEADER_MARK));
      const body = lines.toSpliced(at, 1).join('\n');
      const hash = createHash('sha256').update(body).digest('hex');
      expect(lines[at], `${name}: ${path}`).toContain(`sha256 ${hash}`);
    }
  }
}

describe('lvsctl apply', { tags: ['hosts'] }, async () => {
  beforeAll(async () => {
    cluster = await SystemdCluster.start();
    const result = await cluster.lvsctl('apply', cluster.writeNextTopology(), '--yes').ended;
    expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  });
  afterAll(() => cluster.stop());

  it('prints one result line per host on a terminal', async () => {
    const terminal = new Terminal();
    try {
      await terminal.open({ columns: 100, rows: 40 });
      await terminal.run(
        `${resolve(ROOT, 'bin/lvsctl')} apply ${cluster.writeNextTopology()} --yes; echo exited with $?`,
      );
      await expect.poll(() => terminal.screen(), { timeout: 90_000 }).toMatch(/exited with 0/);
      const screen = await terminal.screen();
      for (const [name, what] of [
        ['web1', 'realserver'],
        ['web2', 'realserver'],
        ['lb1', 'director'],
        ['lb2', 'director'],
      ])
        expect(screen).toMatch(new RegExp(`^  ${name} +● changed +\\d+s  configured the ${what} \\(\\d+ change`, 'm'));
      expect(screen).not.toMatch(/busy|x1b/);
    } finally {
      await terminal.close();
    }
  });

  it('stops after the current host on Ctrl-C, and lists the finished and pending hosts', async () => {
    const path = cluster.writeNextTopology();
    const running = cluster.lvsctl('apply', path, '--yes');
    await running.waitForStderr(/lb2: configuring the director\n/);
    running.kill('SIGINT');
    await running.waitForStderr(/stopping after the current host; press Ctrl-C again to stop immediately\n/);
    const { exitCode, stdout, stderr } = await running.ended;
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toMatch(/lb2: configured the director \(1 change\)\n/);
    expect(stderr).not.toContain('lb1: configuring the director');
    expect(stderr).toContain('\napply stopped: completed changes are kept; run lvsctl apply again to continue\n');
    expect(stderr).toMatch(/\nup to date: lb2, web1, web2\nchanges pending: lb1\n/);
    expect(stderr).toMatch(
      /\nlb1 runs generation 2, which does not have this change\nlb2 runs generation 3, which has/,
    );
    expect(stdout).toMatch(/^lb1 +: ok=1 +changed=0 +unreachable=0 +failed=0/m);
    await expectConverges(path);
  });

  it('stops immediately on the second Ctrl-C, and does not block the next run', async () => {
    const path = cluster.writeNextTopology();
    await cluster.sh('lb1', 'systemctl stop lvs-agent.service lvs-vrrp.service');
    const running = cluster.lvsctl('apply', path, '--yes');
    await running.waitForStderr(/lb1: configuring the director\n/);
    running.kill('SIGINT');
    await running.waitForStderr(/stopping after/);
    running.kill('SIGINT');
    const { exitCode, stderr } = await running.ended;
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toMatch(/lb1: FAILED: .*interrupted/);
    expect(stderr).toContain('\napply stopped: completed changes are kept; run lvsctl apply again to continue\n');
    expect(stderr).toMatch(/\nup to date: web1, web2\nchanges pending: lb1, lb2\n/);
    expect(stderr).toMatch(
      /\nlb1 could not be read; generation \d+ is not confirmed there.*\nlb2 runs .* not have this/,
    );
    await expectConverges(path);
  });

  it('stops waiting for the lock on Ctrl-C', async () => {
    const path = cluster.writeNextTopology();
    const other = await cluster.connect('lb1');
    const lock = await acquireLock([other], {
      token: 'a',
      who: 'ops@desk',
      since: '2026-12-01T10:00:00Z',
      why: 'a test',
    });
    const running = cluster.lvsctl('apply', path, '--yes', '--lock-wait', '10m');
    await running.waitForStderr(/lb1: waiting for the lock held by ops@desk \(a test\)\n/);
    running.kill('SIGINT');
    const { exitCode, stderr } = await running.ended;
    await lock.release();
    await other.close();
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toMatch(/^error: interrupted before anything was changed$/m);
  });

  it('keeps a live lock and removes a stale lock when there is nothing to change', async () => {
    const path = cluster.writeNextTopology();
    await expectConverges(path);
    const other = await cluster.connect('lb1');
    await acquireLock([other], { token: 'a', who: 'ops@desk', since: '2026-12-01T10:00:00Z', why: 'a test' });
    expect((await cluster.lvsctl('apply', path, '--yes').ended).exitCode).toBe(0);
    expect(await cluster.sh('lb1', 'cat /run/lvsctl.lock/holder')).toContain('ops@desk');
    await other.close();
    expect((await cluster.lvsctl('apply', path, '--check').ended).exitCode).toBe(0);
    expect(await cluster.sh('lb1', 'cat /run/lvsctl.lock/holder')).toContain('ops@desk');
    await expectConverges(path);
  });

  const killPoints = await fc.sample(
    fc.record({
      /** When to kill, as a percentage of the time between the plan and the end of the run. */
      at: fc.noBias(fc.integer({ min: 0, max: 100 })),
      dies: fc.constantFrom('lvsctl', 'its connections'),
      // Uploading the 40 MB release again is slow, so only soak runs do it.
      before: fc.constantFrom('', 'systemctl stop lvs-agent.service', INVALIDATE_RELEASE),
      isReleased: fc.boolean(),
    }),
    { seed: inject('seed'), numRuns: 25 },
  );

  it(`converges after each of ${killPoints.length} random kills`, { timeout: 60_000 * killPoints.length }, async () => {
    for (const { at, dies, before, isReleased } of killPoints) {
      if (before !== '') await Promise.all(DIRECTORS.map((name) => cluster.sh(name, before)));
      const path = cluster.writeNextTopology();
      const running = cluster.lvsctl('apply', path, '--yes');
      const afterMs = Math.round((at / 100) * (before === INVALIDATE_RELEASE ? 10_000 : 3_000));
      await running.waitForStderr(/ on 4 hosts\n/);
      await Promise.race([running.ended, sleep(afterMs)]);
      if (dies === 'lvsctl') running.kill();
      else cluster.cutConnections();
      const { exitCode, stderr } = await running.ended;
      console.log(`${dies} after ${afterMs} ms (${exitCode}): ${stderr.trim().split('\n').at(-1)}`);
      await expectIntactFiles();
      if (isReleased)
        await expect
          .poll(async () => (await cluster.lvsctl('lock', 'release', path).ended).exitCode, { timeout: 30_000 })
          .toBe(0);
      await expectConverges(path);
    }
  });
});
