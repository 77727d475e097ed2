/**
 * Interrupts maintenance with Ctrl-C, by killing lvsctl, or by cutting its connections. A drained realserver must be
 * either undrained or reported, and running the same command again must finish the work.
 */
import { randomInt } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import { webTopology } from '../agent/stored-config-fixture.ts';
import { LVSCTL, type LvsctlProcess, startBuiltLvsctl, withoutHold } from './lvsctl-process.ts';
import { type OverlayHost, startOverlayHost } from './overlay-host.ts';
import { SshDirector } from './ssh-director.ts';
import { type SshProxy, startSshProxy } from './ssh-proxy.ts';

const HTTP = 'tcp 10.77.1.100:80';
const WEB1 = '127.0.0.21:80';
const SERVING = '127.0.0.21:80=1 127.0.0.22:80=2';
const DRAINED = '127.0.0.21:80=0 127.0.0.22:80=2';
/** Duration of a complete run for both realservers on an idle machine. */
const FULL_RUN_MS = 8_000;
/** The peer sync port is fixed, so use random addresses to avoid conflicts with a concurrent run of this test. */
const host = randomInt(1, 250);

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-maintain-'));
const directors = [new SshDirector('lb1'), new SshDirector('lb2')] as const;
let webs: readonly OverlayHost[] = [];
let proxies: readonly SshProxy[] = [];
let servers = [];
let count = 0;

beforeAll(async () => {
  const { agent } = directors[0];
  servers = [await agent.realserver(1), await agent.realserver(2)];
  const topology = webTopology({ ports: servers.map(({ port }) => port) })
    .replace('eth1: 10.77.1.11', `eth1: 127.11.${host}.11`)
    .replace('eth1: 10.77.1.12', `eth1: 127.11.${host}.12`);
  await Promise.all(directors.map((director) => director.start(topology)));
  await Promise.all(directors.map((director) => director.listen()));
  webs = await Promise.all([startOverlayHost(), startOverlayHost()]);
  proxies = await Promise.all([...directors.map(({ ssh }) => ssh), ...webs.map(({ sshd }) => sshd)].map(startSshProxy));
  const lines = ['lb1', 'lb2', 'web1', 'web2'].map((name, index) => `    ${proxies[index]?.inventoryLine(name)}\n`);
  writeFileSync(join(folder, 'hosts.yaml'), `all:\n  hosts:\n${lines.join('')}`);
  writeFileSync(join(folder, 'topology.yaml'), topology);
});
afterAll(async () => {
  for (const proxy of proxies) proxy.end();
  await Promise.all([...directors.map((director) => director.end()), ...webs.map((web) => web.stop())]);
  rmSync(folder, { recursive: true, force: true });
});
beforeEach(async () => {
  for (const server of servers) server.behaviour = 'serve';
  for (const { agent } of directors) {
    agent.ipvs.setCounters(HTTP, WEB1, { active: 0, inactive: 0 });
    await agent.request('POST', '/v1/undrain', { realservers: ['web1', 'web2'] });
  }
  await expect.poll(weights, { timeout: 30_000 }).toEqual([SERVING, SERVING]);
});

const weights = () => Promise.all(directors.map(({ agent }) => agent.weights()));

const lvsctl = (...args: readonly string[]): LvsctlProcess =>
  startBuiltLvsctl([...withoutHold(args), '-t', join(folder, 'topology.yaml'), '-i', join(folder, 'hosts.yaml')], {
    NO_COLOR: '1',
    XDG_STATE_HOME: folder,
  });

/** Returns a shell command that records its start on the host and then blocks until the test lets it finish. */
function createBlockingCommand() {
  count += 1;
  const go = join(folder, `go-${count}`);
  const command = `echo >>/root/begun-${count}; until [ -e ${go} ] || [ ! -d ${folder} ]; do sleep 0.1; done`;
  return { command, number: count, finish: () => writeFileSync(go, '') };
}

/** Returns how many times a host has started the command, or '' if it never did. */
async function countStarts(web: number, number: number): Promise<string> {
  const { sshd } = webs[web - 1] as OverlayHost;
  const connection = await createConnect()(sshd.host);
  const { steps } = await connection.runScript([
    { name: 'begun', text: `[ ! -e /root/begun-${number} ] || wc -l </root/begun-${number}` },
  ]);
  await connection.close();
  return steps[0]?.stdout.trim() ?? '';
}

describe('lvsctl maintain', { tags: ['hosts'] }, async () => {
  it('finishes and undrains the current host on Ctrl-C, then stops', async () => {
    const { command, number, finish } = createBlockingCommand();
    const running = lvsctl('maintain', 'web1', 'web2', '--run', command);
    await running.waitForStderr(/web1: step 2\/4, working .*: running the command\n/);
    running.kill('SIGINT');
    await running.waitForStderr(
      /stopping after the current batch is back in service; press Ctrl-C again to stop immediately\n/,
    );
    finish();
    const { exitCode, stdout, stderr } = await running.ended;
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toMatch(/^error: stopped: interrupted; not started on web2$/m);
    expect(stdout).toMatch(/^web1 +: ok=1 +changed=1 .*\nweb2 +: ok=0 +changed=0 +unreachable=0 +failed=0 +skipped=1/m);
    expect(await weights()).toEqual([SERVING, SERVING]);
    expect([await countStarts(1, number), await countStarts(2, number)]).toEqual(['1', '']);
  });

  it('undrains a host that is still draining on Ctrl-C, and does not run the command', async () => {
    directors[0].agent.ipvs.setCounters(HTTP, WEB1, { active: 2 });
    const running = lvsctl('maintain', 'web1', '--run', 'true');
    await running.waitForStderr(/web1: step 1\/4, draining .*: 2 connections left/);
    running.kill('SIGINT');
    const { exitCode, stderr } = await running.ended;
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toMatch(/^error: stopped: .*remaining: 2 connections; not started on web1$/m);
    expect(await weights()).toEqual([SERVING, SERVING]);
  });

  it('stops immediately on the second Ctrl-C, reports the drained host, and resumes when run again', async () => {
    const { command, number, finish } = createBlockingCommand();
    const running = lvsctl('maintain', 'web1', 'web2', '--run', command);
    await running.waitForStderr(/web1: step 2\/4, working .*: running the command\n/);
    running.kill('SIGINT');
    await running.waitForStderr(/stopping after/);
    running.kill('SIGINT');
    const { exitCode, stderr } = await running.ended;
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toMatch(/^error: web1: stopped waiting for the command, which may still be running$/m);
    expect(stderr).toMatch(
      /^warning: web1 stays drained \(by \S+\)\nhint: run the same lvsctl maintain to resume, or lvsctl undrain/m,
    );
    expect(await weights()).toEqual([DRAINED, DRAINED]);
    expect((await lvsctl('status').ended).stdout).toMatch(/^web1 +all +0 .*lvsctl maintain: echo/m);
    expect((await lvsctl('lock', 'status').ended).stdout).toBe('lb1: free\nlb2: free');
    finish();
    const again = await lvsctl('maintain', 'web1', 'web2', '--run', command).ended;
    expect(again.exitCode, again.stderr).toBe(0);
    expect(again.stderr).toMatch(/web1 is still drained by an earlier run .*; this run resumes its maintenance/);
    expect(await weights()).toEqual([SERVING, SERVING]);
    expect([await countStarts(1, number), await countStarts(2, number)]).toEqual(['1', '1']);
  });

  it('completes an undo that a killed run began, and keeps the output of the work', async () => {
    const undo = createBlockingCommand();
    const args = ['maintain', 'web1', 'web2', '--run', 'echo no space; exit 4', '--undo', undo.command];
    const running = lvsctl(...args);
    await running.waitForStderr(/web1: step 2\/4, undoing .*: running the command\n/);
    running.kill();
    await running.ended;
    const again = lvsctl(...args);
    await again.waitForStderr(/web1: step 2\/4, undoing .*: running the command\n/);
    undo.finish();
    const { exitCode, stderr } = await again.ended;
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining('hint: old release: web1, web2\n')]);
    expect([await weights(), await countStarts(1, undo.number)]).toEqual([[SERVING, SERVING], '1']);
    const onlyIf = 'grep -qs "no space" /var/lib/lvsctl/maintenance.failed || exit 1';
    const last = await lvsctl('maintain', 'web1', 'web2', '--run', 'true', '--only-if', onlyIf).ended;
    expect(last.stdout).toMatch(
      /^web1 .* changed=1 .*\nweb2 .* changed=0 .* skipped=1|^web2 .* skipped=1 .*\nweb1 .* changed=1/m,
    );
  });

  const killPoints = await fc.sample(
    fc.record({
      /** When to kill, as a percentage of FULL_RUN_MS. */
      at: fc.noBias(fc.integer({ min: 0, max: 100 })),
      dies: fc.constantFrom('lvsctl', 'its connections'),
      isReleased: fc.boolean(),
    }),
    { seed: inject('seed'), numRuns: 50 },
  );

  it(`completes after each of ${killPoints.length} random kills`, { timeout: 60_000 * killPoints.length }, async () => {
    for (const { at, dies, isReleased } of killPoints) {
      const { command, number, finish } = createBlockingCommand();
      finish();
      const args = ['maintain', 'web1', 'web2', '--run', command];
      const running = lvsctl(...args);
      const afterMs = (at / 100) * FULL_RUN_MS;
      await Promise.race([running.ended, sleep(afterMs)]);
      if (dies === 'lvsctl') running.kill();
      else for (const proxy of proxies) proxy.cut();
      const { exitCode, stderr } = await running.ended;
      console.log(`${dies} after ${afterMs} ms (${exitCode}): ${stderr.trim().split('\n').at(-1)}`);
      await expectDrainsInStatus();
      if (isReleased)
        await expect.poll(async () => (await lvsctl('lock', 'release').ended).exitCode, { timeout: 30_000 }).toBe(0);
      const last = await lvsctl(...args).ended;
      expect(last.exitCode, last.stderr).toBe(0);
      expect(await weights()).toEqual([SERVING, SERVING]);
      for (const web of [1, 2]) expect(Number(await countStarts(web, number))).toBeGreaterThan(0);
    }
  });
});

describe('lvsctl maintain --local', { tags: ['hosts'] }, () => {
  it('keeps stdout as JSON, and refuses a nested maintenance at once', async () => {
    const nested = `${LVSCTL} maintain web2 --run true -t ${folder}/topology.yaml -i ${folder}/hosts.yaml`;
    const command = `echo "batch $LVS_HOSTS"; ${nested}`;
    const { exitCode, stdout, stderr } = await lvsctl('maintain', 'web1', '--json', '--yes', '--local', command).ended;
    expect(exitCode, stderr).toBe(2);
    expect(stderr).toMatch(/^local\| batch web1\nlocal\| error: cannot maintain .* another lvsctl maintain --local$/m);
    expect(JSON.parse(stdout).hosts).toMatchObject([{ message: expect.stringContaining('exited with code 6') }]);
    expect(await weights()).toEqual([DRAINED, DRAINED]);
  });

  it('works on an unmanaged realserver, whose inventory entry lvsctl could not use', async () => {
    const [topology, windows] = [join(folder, 'unmanaged.yaml'), join(folder, 'windows.ini')];
    writeFileSync(
      topology,
      readFileSync(join(folder, 'topology.yaml'), 'utf8').replace('web2: {', 'web2: { managed: false,'),
    );
    writeFileSync(windows, 'web2 ansible_connection=winrm\n');
    const args = ['maintain', 'web2', '--local', 'echo "batch $LVS_HOSTS"', '-i', windows];
    const managed = await lvsctl(...args).ended;
    expect(managed.stderr).toMatch(/^error: cannot use web2: .*windows\.ini:1:25: ansible_connection: 'winrm'/);
    expect(managed.exitCode).toBe(5);
    expect((await lvsctl('drain', 'web1', '-i', windows).ended).exitCode).toBe(0);
    expect((await lvsctl('undrain', 'web1', '-i', windows).ended).exitCode).toBe(0);
    const files = ['-t', topology, '-i', join(folder, 'hosts.yaml')];
    const { exitCode, stderr } = await startBuiltLvsctl([...withoutHold(args), ...files], { XDG_STATE_HOME: folder })
      .ended;
    expect(exitCode, stderr).toBe(0);
    expect(stderr).toContain('local| batch web2');
    expect(await weights()).toEqual([SERVING, SERVING]);
  });

  it('lets the command run after the first Ctrl-C, ends it after the second, and repeats it when resumed', async () => {
    const command = `echo begun; until [ -e ${folder}/local-go ] || [ ! -d ${folder} ]; do echo waiting; sleep 0.1; done`;
    const running = lvsctl('maintain', 'web1', '--local', command);
    await running.waitForStderr(/local\| begun/);
    running.kill('SIGINT');
    await running.waitForStderr(/stopping after[\s\S]*local\| waiting/);
    running.kill('SIGINT');
    const { exitCode, stderr } = await running.ended;
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toMatch(/^error: web1: the command was stopped before it finished$/m);
    expect(await weights()).toEqual([DRAINED, DRAINED]);
    writeFileSync(join(folder, 'local-go'), '');
    const again = await lvsctl('maintain', 'web1', '--local', command).ended;
    expect(again.exitCode, again.stderr).toBe(0);
    expect(again.stderr).toContain('running the command on the controller');
    expect(await weights()).toEqual([SERVING, SERVING]);
  });
});

/** Writes a playbook that handles one host at a time, like playbooks/rolling-maintenance.yaml. */
function writeRollingPlaybook(command: string, ...more): string {
  const file = join(folder, 'rolling.yaml');
  const tasks = [
    { name: 'drain', drain: { reason: 'maintenance' } },
    { name: 'work', command: { argv: ['sh', '-c', command] } },
    { name: 'undrain', undrain: {} },
    ...more,
  ];
  writeFileSync(file, JSON.stringify([{ hosts: 'web*', serial: 1, gather_facts: false, tasks }]));
  return file;
}

describe('a rolling playbook', { tags: ['hosts'] }, () => {
  it('calls a drain off if a watched host fails, and drains that host instead', async () => {
    const WEB2 = '127.0.0.22:80';
    directors[0].agent.ipvs.setCounters(HTTP, WEB2, { active: 2 });
    onTestFinished(() => directors[0].agent.ipvs.setCounters(HTTP, WEB2, { active: 0 }));
    const running = lvsctl('play', writeRollingPlaybook('true', { wait_healthy: { watch: true, min_healthy: 0 } }));
    await running.waitForOutput(/web2.*2 connections left/);
    servers[0].behaviour = 'fail';
    const { exitCode, stderr } = await running.ended;
    expect([exitCode, await weights()], stderr).toEqual([3, [DRAINED, DRAINED]]);
    expect(stderr).toMatch(
      /^error: web2: .*the drain was called off[\s\S]*^error: web1: failed after[\s\S]*^warning: web1 stays drained/m,
    );
  });

  it('finishes the current host on Ctrl-C, then stops', async () => {
    const { command, number, finish } = createBlockingCommand();
    const running = lvsctl('play', writeRollingPlaybook(command));
    await expect.poll(() => countStarts(1, number), { timeout: 60_000 }).toBe('1');
    running.kill('SIGINT');
    await running.waitForStderr(/stopping after .*; press Ctrl-C again to stop immediately\n/);
    finish();
    const { exitCode, stdout, stderr } = await running.ended;
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toMatch(/^error: stopped: interrupted; not started on web2\nhint: completed changes are kept; /m);
    expect(stdout).toMatch(/^web1 +: ok=3 +changed=3 /m);
    expect(await weights()).toEqual([SERVING, SERVING]);
  });

  it('stops immediately on the second Ctrl-C and reports the drained host', async () => {
    const { command, number, finish } = createBlockingCommand();
    const running = lvsctl('play', writeRollingPlaybook(command));
    await expect.poll(() => countStarts(1, number), { timeout: 60_000 }).toBe('1');
    running.kill('SIGINT');
    await running.waitForStderr(/stopping after/);
    running.kill('SIGINT');
    const { exitCode, stderr } = await running.ended;
    finish();
    expect(exitCode, stderr).toBe(130);
    expect(stderr).toMatch(/^error: stopped: interrupted; not started on web2$/m);
    expect(stderr).toMatch(/^warning: web1 stays drained\nhint: to return it to service, run lvsctl undrain web1$/m);
    expect(await weights()).toEqual([DRAINED, DRAINED]);
  });
});

/** Expects `lvsctl status` to list, with its reason, every realserver that is drained on any director. */
async function expectDrainsInStatus(): Promise<void> {
  const states = await Promise.all(directors.map(({ agent }) => agent.state()));
  const drained = new Set(states.flatMap(({ overrides }) => overrides.map(({ realserver }) => realserver)));
  const { stdout } = drained.size === 0 ? { stdout: '' } : await lvsctl('status').ended;
  for (const name of drained) expect(stdout).toMatch(new RegExp(`^${name} .*lvsctl maintain: `, 'm'));
}
