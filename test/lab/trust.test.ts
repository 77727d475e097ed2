/**
 * Tests the safety guarantees of apply and destroy. A saved plan is applied exactly or not at all. Nothing is removed
 * without permission. One service can be changed alone. The next run repairs a run that was killed at any point.
 * Destroy restores each host to its state before the first apply.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run, runScript, tryRun } from '../../vm-lab/exec.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { eventually } from '../wait.ts';
import { apply, lvsctl, sendRequests, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';
import { startVipMonitor } from './vip-monitor.ts';

const lab = labForTests();
const HOSTS = ['lb1', 'lb2', 'web1', 'web2'] as const satisfies readonly Machine[];
const URL = 'http://10.77.1.100/';
/** The setup takes a snapshot of all hosts and uploads the agent to both directors. */
const SETUP_TIMEOUT_MS = 900_000;

let folder = '';
let before: readonly (readonly string[])[] = [];
let variantCount = 0;

/** Writes a variant of dr.yaml with one text replaced. */
async function writeVariant(from: string | RegExp, to: string): Promise<string> {
  variantCount += 1;
  const path = join(folder, `dr-${variantCount}.yaml`);
  await writeFile(path, (await readFile(topologyPath('dr'), 'utf8')).replace(from, to));
  return path;
}

/** Sysctls that the kernel derives from its free memory, which differs from one boot to the next. */
const MEMORY_DEPENDENT_SYSCTLS =
  '(tcp|udp)_[rw]?mem |inet_peer_threshold|tcp_ehash_entries|tcp_max_(orphans|tw_buckets|syn_backlog)';

/**
 * Prints the state of a machine that does not change by itself: files (name, type, mode and size), sysctls, addresses,
 * routes, rules, links, units, users, firewall and IPVS. The sysctls and devices of kernel modules are left out,
 * because modules stay loaded.
 */
const SNAPSHOT = `find /etc /opt /usr/local /usr/lib/systemd /var/lib /root /home -xdev -path /var/lib/dpkg -prune -o ! -path '/var/lib/systemd/*' ! -name '*-' ! -type d -printf '%p %y %m %s %l\\n' -o -type d -printf '%p %m\\n'
find /run -maxdepth 1 -name 'lvs*'; find /var/log -name 'lvsctl*'
sysctl -a -r '^net[.]ipv[46][.]' 2>/dev/null | grep -v '[.]vs[.]\\|[.]neigh[.]\\|tunl0\\|_stats\\|ipfrag' | grep -Ev '${MEMORY_DEPENDENT_SYSCTLS}'
ip -o address show | grep -v tunl0 | sed 's/valid_lft.*//'; ip rule; ip -6 rule; ip route show table all | grep -v ' expires '
# Retry, because systemctl can time out on a busy machine.
for try in 1 2 3 4 5; do systemctl list-unit-files --no-legend && break; done
systemctl list-units --type=service --no-legend --plain --state=active | cut -d' ' -f1
getent passwd; getent group; iptables-save 2>/dev/null | grep '^-A' || :; nft list ruleset 2>/dev/null || :; ipvsadm -Ln 2>/dev/null | grep '^[TUF]' || :`;

/** Runs the snapshot in the background. On a busy machine it takes longer than an idle SSH connection stays open. */
const START_SNAPSHOT = `rm -f /tmp/seen; cat >/tmp/look
setsid sh -c 'sh /tmp/look >/tmp/seen.new 2>/dev/null; mv /tmp/seen.new /tmp/seen' </dev/null >/dev/null 2>&1 &`;

async function takeSnapshot(host: Machine): Promise<string> {
  await run(lab(), host, ['sh', '-c', START_SNAPSHOT], SNAPSHOT);
  // The sleep keeps the polling from using up the machine's only CPU.
  const fetch = () => tryRun(lab(), host, ['sh', '-c', '[ -e /tmp/seen ] || sleep 3; cat /tmp/seen']);
  return (await eventually(fetch, ({ exitCode }) => exitCode === 0, 180_000)).stdout;
}

async function snapshotAllHosts(): Promise<string[][]> {
  const texts = await Promise.all(HOSTS.map(takeSnapshot));
  return texts.map((text) => text.split('\n').sort());
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'trust-'));
  before = await snapshotAllHosts();
  await apply(lab(), 'dr');
}, SETUP_TIMEOUT_MS);

afterAll(() => rm(folder, { recursive: true, force: true }));

describe('an apply', { timeout: 900_000 }, () => {
  it('applies a saved plan exactly, and refuses it when it is stale', async () => {
    const file = join(folder, 'wlc.plan');
    const path = await writeVariant('scheduler: wrr', 'scheduler: wlc');
    const planned = await lvsctl(lab(), ['plan', path, '-o', file, '--diff']);
    expect(planned.exitCode, planned.stderr).toBe(2);
    expect(planned.stdout).toMatch(/-services\.http\.scheduler: "wrr"\n\s+\+services\.http\.scheduler: "wlc"/);
    const applied = await lvsctl(lab(), ['apply', file]);
    expect(applied.exitCode, applied.stderr).toBe(0);
    const stale = await lvsctl(lab(), ['apply', file]);
    expect(stale.stderr).toMatch(
      /the plan is out of date\. Changes since it was saved .*\n.*lb1: .*no longer needed: ~ configuration/s,
    );
    expect(stale.exitCode).toBe(5);
    expect(await runScript(lab(), 'lb1', 'tail -1 /var/log/lvsctl.log')).toMatch(
      /: apply of shop: ~ configuration, gen/,
    );
  });

  it('removes no service without permission, and can change a single service', async () => {
    const gone = await lvsctl(lab(), [
      'apply',
      await writeVariant(/ {2}http:(\n.*):80/, '  https:$1:443'),
      '--yes',
      '--allow-removals',
      '0',
    ]);
    expect(gone.stderr).toMatch(/would remove what clients can use now.*\n\s+service http\n.*--allow-removals 1/s);
    expect(gone.exitCode).toBe(3);
    const both = await writeVariant('scheduler: wrr', 'scheduler: rr');
    await writeFile(both, (await readFile(both, 'utf8')).replace('vrid: 51', 'vrid: 52'));
    const alone = await lvsctl(lab(), ['apply', both, '--yes', '--service', 'http', '--json']);
    expect(alone.exitCode, alone.stderr).toBe(0);
    expect(JSON.parse(alone.stdout)).toMatchObject({ ended: 'done' });
    expect(await runScript(lab(), 'lb1', 'ipvsadm -Ln')).toMatch(/10\.77\.1\.100:80 rr/);
    expect((await lvsctl(lab(), ['plan', both])).stdout).toMatch(/vrid/i);
  });
});

describe('an apply that is interrupted at a random time', { timeout: 900_000 }, async () => {
  const interruptions = {
    'lvsctl is killed': async (running: ReturnType<typeof startLvsctl>) => running.kill(),
    'the connection is cut': async (running: ReturnType<typeof startLvsctl>) =>
      running.cut(HOSTS[variantCount % 4] ?? 'lb1').catch(() => undefined),
    'a host loses power': async () => {
      const host = HOSTS[variantCount % 4] ?? 'lb1';
      await powerOff(lab(), host);
      await powerOn(lab(), host);
    },
  };
  const cases = Object.keys(interruptions);
  /** The time of each interruption, in thousandths of a full apply. Derived from the seed of the test run. */
  const moments = await fc.sample(fc.noBias(fc.nat(1000)), { numRuns: cases.length });
  /** The duration of a full apply, measured on one that is not interrupted. */
  let applyDurationMs = 0;

  /**
   * Gives every host something to change. The lines of the sysctl file that record the original values must stay,
   * because there is no other record of them.
   */
  async function causeDrift(): Promise<string> {
    await Promise.all([
      ...(['web1', 'web2'] as const).map((host) =>
        runScript(
          lab(),
          host,
          "sed -i '/^-/d' /etc/sysctl.d/99-zz-lvsctl.conf; ip address del 10.77.1.100/32 dev lo || :",
        ),
      ),
      runScript(lab(), 'lb2', 'rm -f /opt/lvs-agent/releases/*/stamp /etc/modules-load.d/lvsctl.conf'),
    ]);
    return writeVariant('status: 200 }', `status: 200, interval: ${4000 + variantCount}ms }`);
  }

  beforeAll(async () => {
    const path = await causeDrift();
    const startedMs = Date.now();
    expect((await lvsctl(lab(), ['apply', path, '--yes'])).exitCode).toBe(0);
    applyDurationMs = Date.now() - startedMs;
  }, SETUP_TIMEOUT_MS);

  it.each(cases.map((testCase, index) => [testCase, moments[index] ?? 0] as const))(
    '%s after %i thousandths: the next apply converges and leaves no partial files',
    async (interruption, moment) => {
      const path = await causeDrift();
      const running = startLvsctl(lab(), ['apply', path, '--yes']);
      await new Promise((resolve) => setTimeout(resolve, (moment / 1000) * applyDurationMs));
      await interruptions[interruption as keyof typeof interruptions](running);
      await running.ended;
      const next = await lvsctl(lab(), ['apply', path, '--yes', '--lock-wait', '60s']);
      expect(next.exitCode, next.stderr).toBe(0);
      expect((await lvsctl(lab(), ['plan', path])).exitCode).toBe(0);
      // An apply with nothing to change does not take the lock, so the stale lock of the interrupted run may remain.
      expect((await lvsctl(lab(), ['lock', 'release', path])).exitCode).toBe(0);
      const findLeftovers = `find /etc /usr/local /run /opt -xdev -name '*.lvsctl-new' -o -path '/opt/*/incoming*' -o -name 'lvsctl.lock*'`;
      expect(await Promise.all(HOSTS.map((host) => runScript(lab(), host, findLeftovers)))).toEqual(
        HOSTS.map(() => ''),
      );
      // A realserver that has just booted must pass two checks first.
      const both = (answers: object) => String(Object.keys(answers).sort()) === 'web1,web2';
      await eventually(() => sendRequests(lab(), URL, 6), both, 60_000);
    },
  );
});

describe('destroy', () => {
  it('restores every host to its state before the first apply, and only one host ever answers ARP for the VIP', async () => {
    const monitor = await startVipMonitor(lab(), '10.77.1.100');
    const result = await lvsctl(lab(), ['destroy', topologyPath('dr'), '--yes']);
    expect(result.exitCode, result.stderr).toBe(0);
    expect(result.stderr).toMatch(/modules stay loaded until the next reboot: ip_vs/);
    expect(monitor.arpResponders).toHaveLength(1);
    monitor.stop();
    const after = await snapshotAllHosts();
    for (const [index, host] of HOSTS.entries()) {
      const [oldLines = [], newLines = []] = [before[index], after[index]];
      const differing = [
        ...oldLines.filter((candidate) => !newLines.includes(candidate)),
        ...newLines.filter((candidate) => !oldLines.includes(candidate)),
      ];
      expect({ host, differing }).toEqual({ host, differing: [] });
    }
    const again = await lvsctl(lab(), ['destroy', topologyPath('dr'), '--yes', '--json']);
    expect(JSON.parse(again.stdout)).toMatchObject({ ended: 'nothing done' });
    expect(again.exitCode).toBe(0);
  }, 600_000);
});
