/** Tests the commands of a topology under the real systemd units: in the sandbox, unconfined, and in a trial run. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFailed } from 'vitest';
import { buildTrialStep, parseTrialResult, type TrialCommand } from '../../src/controller/jobs/migrate/script-trial.ts';
import { toShellCommand } from '../../src/model/config/shell-command.ts';
import { reboot } from '../../vm-lab/faults.ts';
import { freshFacts } from '../controller/host/operations/host-facts-fixture.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { buildNextVersion } from './next-version.ts';

const lab = labForTests({ machines: ['lb1'] });
const VIP = '10.77.1.100';
const ROOT = { user: 'root' };
const UNCONFINED = { user: 'root', unconfined: true } as const;
let folder = '';

const onDirector = async (text: string): Promise<string> => (await sh(lab(), 'lb1', text)).trim();
const readJournal = (): Promise<string> => onDirector('journalctl -b -o cat -u lvs-agent -u lvs-unconfined');
const waitForOutput = (text: string, expected: RegExp) =>
  eventually(
    () => onDirector(`{ ${text}; } 2>&1 || :`),
    (output) => expected.test(output),
    30_000,
  );
const waitForJournal = (expected: RegExp) => eventually(readJournal, (text) => expected.test(text), 30_000);
const waitForVip = (count: number) =>
  eventually(
    () => findVipOwners(lab(), VIP, ['lb1']),
    (owners) => owners.length === count,
    40_000,
  );

/** Runs lvsctl with a topology in which one instance tracks all scripts. */
async function runWith(command: string, scripts: Record<string, object>, notify: object = {}) {
  const timed = Object.entries(scripts).map(([name, script]) => [name, { interval: '5s', ...script }]);
  const topology = {
    cluster: 'shop',
    directors: { lb1: { dip: { eth1: '10.77.1.11' } } },
    scripts: Object.fromEntries(timed),
    vrrp: { web: { vrid: 51, vips: [VIP], prefer: ['lb1'], track: { scripts: Object.keys(scripts) }, notify } },
  };
  const path = join(folder, 'topology.yaml');
  await writeFile(path, JSON.stringify(topology));
  const { exitCode, stdout, stderr } = await lvsctl(lab(), [command, path, ...(command === 'plan' ? [] : ['--yes'])]);
  return { exitCode, output: `${stdout}\n${stderr}`.replace(/\s+/g, ' ') };
}

async function expectSuccess(...args: Parameters<typeof runWith>): Promise<void> {
  const { exitCode, output } = await runWith(...args);
  expect(exitCode, output).toBe(0);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'scripts-'));
  await onDirector('systemctl start nginx; install -d -m 700 -o ops /srv/private');
  // Debian 12 installs ping with this file capability, but the lab's image has no extended attributes.
  await onDirector('setcap cap_net_raw=ep /usr/bin/ping');
});
afterAll(() => rm(folder, { recursive: true, force: true }));

beforeEach(() => onTestFailed(async () => console.error((await readJournal()).slice(-4000))));

describe('before the agent is installed', () => {
  async function runTrial(text: string, settings: Partial<TrialCommand> = {}) {
    const command = { name: 'own', run: toShellCommand(text), user: 'lvs-script', timeoutMs: 10_000, ...settings };
    const step = buildTrialStep(command, freshFacts({ system: { ...freshFacts().system, scriptUser: false } }));
    return parseTrialResult(command, { stdout: await onDirector('text' in step ? step.text : '') });
  }

  it('a trial has the rights that the agent will give a command', async () => {
    const passed = { outcome: 'passed' };
    expect(await runTrial(`a=%n; ping -c 1 127.0.0.1 && [ "\${a}$a" = "%""n%""n" ]`)).toEqual(passed);
    const env = { TOKEN: { source: 'literal', value: "t0p's3cret" } };
    const line = 'echo "$TOKEN" >&2; exit 1';
    expect(await runTrial(line, { env })).toMatchObject({ problem: expect.stringMatching(/code 1: \*\*\*$/) });
    expect(await runTrial('killall -0 nginx', ROOT)).toEqual(passed);
    expect(await runTrial('killall -0 nginx')).toMatchObject({ outcome: 'failed', exitCode: 1 });
    expect(await runTrial('touch /etc/trial', ROOT)).toMatchObject({
      problem: expect.stringMatching(/Read-only file system.*`unconfined: true`/),
    });
    expect(await runTrial('touch /etc/trial && rm /etc/trial', UNCONFINED)).toEqual(passed);
    expect(await runTrial('sleep 60', { timeoutMs: 300 })).toMatchObject({ outcome: 'failed', exitCode: null });
    expect(await onDirector("systemctl list-units --all --no-legend 'run-*.service'")).toBe('');
  });

  it('a trial leaves out the settings that systemd does not know, and keeps the rest of the sandbox', async () => {
    const command = { name: 'own', run: toShellCommand('touch /etc/trial'), timeoutMs: 10_000, ...ROOT };
    const { text } = buildTrialStep(command, freshFacts());
    const ofNewerSystemd = text.replace(/ProtectClock|ProtectHostname|LockPersonality/g, '$&Later');
    expect(ofNewerSystemd).not.toBe(text);
    expect(parseTrialResult(command, { stdout: await onDirector(ofNewerSystemd) })).toMatchObject({
      outcome: 'failed',
      problem: expect.stringContaining('Read-only file system'),
    });
  });

  it('apply names each missing user, group and program, and stops for an unsafe script', async () => {
    await onDirector('install -m 755 -o ops /bin/true /usr/local/bin/owned-by-ops');
    const { exitCode, output } = await runWith('apply', {
      a: { run: ['true'], user: 'no-user', group: 'no-group' },
      b: { run: 'no-program --now' },
      c: { run: ['owned-by-ops'], ...ROOT },
      d: { run: 'cd /usr/local && test -d bin && ./bin/owned-by-ops', ...UNCONFINED },
    });
    expect(exitCode).not.toBe(0);
    expect(output).toContain('script a runs as the user no-user, which does not exist');
    expect(output).toContain('script a runs with the group no-group, which does not exist');
    expect(output).toContain('script b runs no-program, which is not in');
    expect(output).toContain('script c would run owned-by-ops as root');
    expect(output).toContain('script d would run /usr/local/bin/owned-by-ops as root');
    expect(await onDirector('ls -d /opt/lvs-agent /etc/systemd/system/lvs-* 2>/dev/null; :')).toBe('');
  });
});

const SANDBOXED = {
  ping: { run: ['ping', '-c', '1', '127.0.0.1'] },
  shell: { run: 'ping -c 1 ::1 && </dev/tcp/127.0.0.1/80 && [ "$(id -gn)" = adm ]', group: 'adm' },
  killall: { run: ['killall', '-0', 'nginx'], ...ROOT },
  others: { run: 'pidof nginx && pgrep -x nginx && systemctl is-active nginx && ping -c 1 127.0.0.1', ...ROOT },
};

describe('in the sandbox', () => {
  beforeAll(async () => {
    await expectSuccess('apply', SANDBOXED, {
      master: 'systemctl restart systemd-sysctl && grep CapEff /proc/self/status; touch /srv/private/a /etc/a',
      any: 'setsid sleep 5 >/dev/null & echo',
      ...ROOT,
    });
  });

  it('ordinary trackers pass, and the director has no service for unconfined commands', async () => {
    await waitForVip(1);
    expect(await onDirector('ls /etc/systemd/system /run/lvs-agent')).not.toContain('unconfined');
  });

  it('root has only the capabilities of the agent, and the events point to the key that lifts the limits', async () => {
    await waitForJournal(/"master".*CapEff:.*0{12}35e0.*Permission denied.*Read-only file system.*`unconfined: true`/s);
    await waitForJournal(/"any".*succeeded: INSTANCE web MASTER \d+ \(the command left background processes/);
  });
});

describe('unconfined', () => {
  const scripts = {
    root: {
      run: 'echo 61 >/proc/sys/vm/swappiness; touch /srv/private/a && echo >>/etc/runs; [ ! -e /run/hang ] || sleep 1234',
      interval: '500ms',
      timeout: '3s',
      fall: 1,
      ...UNCONFINED,
    },
    sudo: {
      run: ['sudo', '-n', 'touch', '/etc/by-sudo'],
      user: 'ops',
      unconfined: true,
      interval: '1h',
      timeout: '9s',
    },
  };
  const notify = {
    fault: 'while echo beat; do echo $BASHPID >>/run/daemon; sleep 1; done & echo "$LVS_STATE"',
    stop: 'echo "$LVS_NAME" >/etc/stopped',
    ...UNCONFINED,
  };

  const countFailures = async () => (await readJournal()).match(/script \w+ is down/g)?.length;

  beforeAll(async () => {
    await expectSuccess('apply', scripts, notify);
    await waitForVip(1);
  });

  /** Makes a tracker hang, so that the instance goes to FAULT and its notify command starts a daemon. */
  async function startDaemon(): Promise<void> {
    await onDirector('touch /run/hang');
    await waitForJournal(/script root is down: the shell command timed out after 3000 ms/);
    await waitForJournal(/"fault".*succeeded: .*FAULT/);
    await onDirector('rm /run/hang');
    await waitForVip(1);
  }

  async function expectDaemonToRun(): Promise<void> {
    await onDirector('rm /run/daemon');
    await waitForOutput('wc -l </run/daemon', /^[2-9]/);
  }

  it('a running agent gets commands that write under /etc and /proc/sys and use sudo', async () => {
    await waitForOutput('cat /proc/sys/vm/swappiness; ls /etc/by-sudo /srv/private/a', /^61\n\S+\n\S+$/);
    await expectSuccess('plan', scripts, notify);
  });

  it('a frequent tracker adds no journal lines and leaves no processes', async () => {
    const before = await onDirector('journalctl -b -o cat | grep -Eci "lvs|run-"; : >/etc/runs');
    await waitForOutput('wc -l </etc/runs', /^\d\d/);
    expect(await onDirector('journalctl -b -o cat | grep -Eci "lvs|run-"')).toBe(before);
    await waitForOutput('systemctl show -P TasksCurrent lvs-unconfined', /^1$/);
  });

  it('a hanging command is killed, and a daemon outlives its command and restarts of the units', async () => {
    await startDaemon();
    expect(await onDirector('pgrep -cf "^sleep 1234" || :')).toBe('0');
    await onDirector('systemctl restart lvs-agent; systemctl restart lvs-unconfined');
    await expectDaemonToRun();
  });

  it('trackers and the daemon keep running during an upgrade', async () => {
    const before = { failures: await countFailures(), release: await onDirector('readlink /opt/lvs-agent/current') };
    const program = join(await buildNextVersion(['agent.mjs']), 'bin/lvsctl');
    const args = ['apply', join(folder, 'topology.yaml'), '--yes', '-i', lab().paths.inventory];
    await execa(program, args, { stdin: 'ignore' });
    expect(await onDirector('readlink /opt/lvs-agent/current; : >/etc/runs')).not.toBe(before.release);
    await waitForOutput('wc -l </etc/runs', /^[2-9]/);
    expect(await countFailures()).toBe(before.failures);
    await expectDaemonToRun();
  });

  it('removing the key removes the service without a failover, and the daemon keeps running', async () => {
    const before = await countFailures();
    await expectSuccess('apply', { ping: SANDBOXED.ping });
    expect(await onDirector('ls /etc/systemd/system /run/lvs-agent')).not.toContain('unconfined');
    expect(await countFailures()).toBe(before);
    await expectDaemonToRun();
  });

  it('commands run during a shutdown and after the boot, and destroy removes the service', async () => {
    await expectSuccess('apply', scripts, notify);
    await onDirector('rm -f /etc/stopped');
    await reboot(lab(), 'lb1');
    await waitForVip(1);
    expect(await onDirector('cat /etc/stopped; rm /etc/stopped')).toBe('web');
    await expectSuccess('destroy', scripts, notify);
    expect(await onDirector('cat /etc/stopped; ls /etc/systemd/system | grep lvs; pgrep -f "lvs-run --[l]"; :')).toBe(
      'web',
    );
  });
});
