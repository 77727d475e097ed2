/**
 * Tests `apply` against faulty hosts and connections. Each fault must give one error message with the host, the cause
 * and the next step, and the matching exit code. It must leave no partial state on the host, and the next apply must
 * succeed.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runScript } from '../../vm-lab/exec.ts';
import { cutLink, heal } from '../../vm-lab/faults.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { eventually } from '../wait.ts';
import { apply, type CommandResult, lvsctl, sendRequests, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';

const lab = labForTests();
const URL = 'http://10.77.1.100/';

let folder = '';
let variantCount = 0;
/** The topology file that was applied last. */
let appliedPath = topologyPath('dr');

/** Writes a variant of dr.yaml with a unique check interval, so that every director has something to change. */
async function writeNextVariant(extra = ''): Promise<string> {
  variantCount += 1;
  const text = await readFile(topologyPath('dr'), 'utf8');
  const path = join(folder, `dr-${variantCount}.yaml`);
  await writeFile(
    path,
    `${text.replace('status: 200 }', `status: 200, interval: ${4000 + variantCount}ms }`)}${extra}`,
  );
  return path;
}

/** Writes a copy of the lab's inventory with one text replaced. */
async function writeInventory(name: string, from: string | RegExp, to: string): Promise<string> {
  const text = await readFile(lab().paths.inventory, 'utf8');
  const path = join(folder, `${name}.yaml`);
  const changed = text.replace(from, to);
  expect(changed).not.toBe(text);
  await writeFile(path, changed);
  return path;
}

const startApply = (path: string, from?: string) => startLvsctl(lab(), ['apply', path, '--yes'], from);

/** Expects exactly one error message about the host. That message must match all the patterns. */
function expectOneError(result: CommandResult, exitCode: number, host: Machine, ...patterns: RegExp[]): void {
  const messages = result.stderr.split(/\n(?! )/).filter((line) => /^error: |FAILED: /.test(line));
  expect(
    messages.filter((line) => new RegExp(`(error: |\\d )${host}\\b`).test(line)),
    result.stderr,
  ).toHaveLength(1);
  const [message = ''] = messages;
  for (const pattern of patterns) expect(message).toMatch(pattern);
  expect(result.stdout + result.stderr).not.toMatch(/^\s+at .*:\d+:\d+|\[object |\{"|undefined|unexpected/m);
  expect(result.exitCode).toBe(exitCode);
}

/** Expects no temporary files, no incomplete releases and no lock on the machines. */
async function expectNoLeftovers(...machines: readonly Machine[]): Promise<void> {
  const findLeftovers = async (machine: Machine) => [
    machine,
    await runScript(
      lab(),
      machine,
      `find /etc /usr/local /run /opt /var/lib -xdev '(' -name '*.lvsctl-new' -o -path '/opt/*/incoming*' -o -name 'lvsctl.lock*' ')'
       for d in /opt/lvs-agent/releases/*/; do [ -f "$d/stamp" ] || [ "$d" = '/opt/lvs-agent/releases/*/' ] || echo "half $d"; done`,
    ),
  ];
  expect(await Promise.all(machines.map(findLeftovers))).toEqual(machines.map((machine) => [machine, '']));
}

/**
 * Expects that the next apply succeeds and leaves nothing to change. If the failed apply changed nothing, pass no path:
 * applying the previous topology must then be a no-op.
 */
async function expectConverges(path = appliedPath): Promise<void> {
  const result = await lvsctl(lab(), ['apply', path, '--yes']);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  const planned = path === appliedPath ? result : await lvsctl(lab(), ['plan', path]);
  expect(planned.stdout).toMatch(/^Nothing to change$/m);
  expect(planned.exitCode).toBe(0);
  appliedPath = path;
  await expectNoLeftovers('lb1', 'lb2', 'web1', 'web2');
  expect(await sendRequests(lab(), URL, 9)).toEqual({ web1: 3, web2: 6 });
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'faults-'));
  await apply(lab(), 'dr');
});

afterAll(() => rm(folder, { recursive: true, force: true }));

describe('an unreachable host', () => {
  it('realserver: the other hosts are changed, unless the directors would send it traffic that it is not set up for', async () => {
    await cutLink(lab(), 'web2', 'mgmt');
    const path = await writeNextVariant();
    const another = await writeNextVariant(
      '  other:\n    listen: 10.77.1.100:443\n    mode: dr\n    checks: [{ tcp: 443 }]\n    realservers: [web2]\n',
    );
    const [result, refused] = await Promise.all([startApply(path).ended, startApply(another).ended]);
    expectOneError(result, 4, 'web2', /10\.77\.0\.22:22/, /timed out|No route/, /Check that the host is up/);
    expect(result.stdout).toMatch(/^web2 +: ok=0 +changed=0 +unreachable=1 +failed=0/m);
    expect(result.stdout).toMatch(/^lb1 +: ok=\d+ +changed=[1-9]/m);
    expect(refused.exitCode).toBe(4);
    expect(refused.stderr).toMatch(
      /error: web2: .* the directors would start sending it traffic for other.*; make it reachable/,
    );
    expect(refused.stdout).toMatch(/^lb1 +: ok=1 +changed=0/m);
    await heal(lab());
    await expectConverges(path);
  });

  it('director: nothing is changed', async () => {
    const unreachable = await writeInventory('away', '10.77.0.12 }', '10.77.0.99 }');
    const result = await startApply(await writeNextVariant(), unreachable).ended;
    expectOneError(result, 4, 'lb2', /10\.77\.0\.99:22/, /No route|timed out/, /Check that the host is up/);
    expect(result.stdout).toMatch(/^lb1 +: ok=1 +changed=0/m);
    await expectConverges();
  });
});

describe('a host that denies access', () => {
  it('rejects the SSH key', async () => {
    await runScript(lab(), 'web2', 'mv /home/ops/.ssh/authorized_keys /home/ops/.ssh/away');
    try {
      const result = await startApply(appliedPath).ended;
      expectOneError(
        result,
        7,
        'web2',
        /SSH login as ops was rejected/,
        /place.key|key/,
        /Add your public key to ops's authorized_keys/,
      );
    } finally {
      await runScript(lab(), 'web2', 'mv /home/ops/.ssh/away /home/ops/.ssh/authorized_keys');
    }
  });

  it.each([
    [
      'presents a changed host key',
      true,
      /host key has changed: the host sent ssh-ed25519 SHA256:\S+/,
      /ssh-keygen -R 10\.77\.0\.22 -f \S+/,
    ],
    ['presents an unknown host key', false, /unknown host key/, /verify the fingerprint/],
  ] as const)('%s', async (_what, isOther, cause, step) => {
    const lines = (await readFile(lab().paths.knownHosts, 'utf8'))
      .split('\n')
      .filter((line) => !line.startsWith('web2,'));
    const other = lines
      .find((line) => line.startsWith('web1,'))
      ?.replaceAll('web1', 'web2')
      .replace('.21', '.22');
    const known = join(folder, 'known_hosts');
    await writeFile(known, `${[...lines, ...(isOther ? [other] : [])].join('\n')}\n`);
    const result = await startApply(
      appliedPath,
      await writeInventory('known', /UserKnownHostsFile=\S+/, `UserKnownHostsFile=${known}`),
    ).ended;
    expectOneError(result, 7, 'web2', cause, step);
  });

  it('requires a password for sudo', async () => {
    await runScript(lab(), 'lb2', "echo 'ops ALL=(ALL) ALL' >/etc/sudoers.d/ops");
    try {
      const result = await startApply(await writeNextVariant()).ended;
      expectOneError(result, 7, 'lb2', /sudo requires a password/, /NOPASSWD in sudoers.*ansible_become_password/);
      expect(result.stdout).toMatch(/^lb1 +: ok=1 +changed=0/m);
    } finally {
      await runScript(lab(), 'lb2', "echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ops");
    }
    await expectConverges();
  });
});

describe('a host that does not meet the requirements for a director', () => {
  it('has no ip_vs module: nothing is changed, and the other director keeps serving', async () => {
    await runScript(
      lab(),
      'lb2',
      `systemctl stop lvs-agent; ipvsadm -C; ipvsadm --stop-daemon master || :; ipvsadm --stop-daemon backup || :
       rmmod $(lsmod | grep -o '^ip_vs_[a-z]*') ip_vs; mv /lib/modules/$(uname -r)/kernel/net/netfilter/ipvs /root/; depmod`,
    );
    const path = await writeNextVariant();
    try {
      const result = await startApply(path).ended;
      expect(result.stderr).toMatch(/error: lb2: kernel module ip_vs is missing; install it: apt-get install /);
      expect(result.stderr).toMatch(/error: lb2: kernel module ip_vs_wrr is missing;/);
      expect(result.stdout).toMatch(/^lb2 +: ok=1 +changed=0 +unreachable=0 +failed=1/m);
      expect(result.exitCode).toBe(2);
      expect(await sendRequests(lab(), URL, 9)).toEqual({ web1: 3, web2: 6 });
      await expectNoLeftovers('lb1', 'lb2');
    } finally {
      await runScript(lab(), 'lb2', 'mv /root/ipvs /lib/modules/$(uname -r)/kernel/net/netfilter/; depmod');
    }
    await expectConverges(path);
  });

  it('has an unsupported architecture', async () => {
    await runScript(lab(), 'lb2', 'echo riscv64 >/root/arch; mount --bind /root/arch /proc/sys/kernel/arch');
    try {
      const result = await startApply(await writeNextVariant()).ended;
      expectOneError(result, 2, 'lb2', /this host is riscv64\. Use a different host as director/);
      expect(result.stdout).toMatch(/^lb1 +: ok=1 +changed=0/m);
      await expectNoLeftovers('lb1', 'lb2');
    } finally {
      await runScript(lab(), 'lb2', 'umount /proc/sys/kernel/arch; rm /root/arch');
    }
  });
});

describe('a director whose disk', () => {
  /** Mounts a small tmpfs over the agent's directory. The running agent keeps the files that it has already opened. */
  async function onSmallDisk(mebibytes: number, work: () => Promise<void>): Promise<void> {
    await runScript(lab(), 'lb2', `mount -t tmpfs -o mode=0755,size=${mebibytes}m tmpfs /opt/lvs-agent`);
    try {
      await work();
    } finally {
      await runScript(lab(), 'lb2', 'umount -l /opt/lvs-agent');
    }
  }

  it('is full: nothing is uploaded', async () => {
    await onSmallDisk(8, async () => {
      const result = await startApply(appliedPath).ended;
      expectOneError(
        result,
        2,
        'lb2',
        /not enough disk space for the agent: \/opt\/lvs-agent has \d+ MiB free, but \d+ MiB are needed; Free disk space/,
      );
      await expectNoLeftovers('lb1', 'lb2');
    });
  });

  it('fills up during the upload: the partial upload is removed', async () => {
    // Just enough to pass the free space check. A tmpfs uses memory, and the machine has little of it.
    await onSmallDisk(216, async () => {
      const filled = runScript(
        lab(),
        'lb2',
        `cd /opt/lvs-agent; until [ -s incoming.gz ]; do sleep 0.05; done; head -c 300m /dev/zero >fill 2>/dev/null || :`,
      );
      const result = await startApply(appliedPath).ended;
      await filled;
      expectOneError(
        result,
        2,
        'lb2',
        /cannot upload|unpacking/,
        /No space left on device/,
        /Free some disk space on the host/,
      );
      await expectNoLeftovers('lb1', 'lb2');
    });
    await expectConverges();
  });
});

describe('a connection that is cut in the middle of an apply', () => {
  const cutPoints = [
    [
      'a realserver is being changed',
      'web2',
      /web2: configuring the realserver\n/,
      'rm /etc/sysctl.d/99-zz-lvsctl.conf; ip addr del 10.77.1.100/32 dev lo',
    ],
    ['a director is being changed', 'lb2', /lb2: configuring the director\n/, 'systemctl stop lvs-agent'],
    ['the agent is uploaded', 'lb2', /lb2: uploading the agent\n/, 'rm /opt/lvs-agent/releases/*/stamp'],
  ] as const;
  it.each(cutPoints)('while %s', async (_what, machine, progressLine, sabotage) => {
    await runScript(lab(), machine, sabotage);
    const path = await writeNextVariant();
    const running = startApply(path);
    await running.waitForStderr(progressLine);
    await running.cut(machine);
    const result = await running.ended;
    expectOneError(result, 2, machine, /the SSH connection was lost; Check the network, and that the host is still up/);
    expect(result.stderr).toMatch(/^apply failed: completed changes are kept; run lvsctl apply again to continue$/m);
    if (/uploading/.test(progressLine.source)) await simulateInterruptedUpload();
    await expectConverges(path);
  });

  /** Creates the files that a host leaves behind if it loses power during an upload. */
  async function simulateInterruptedUpload(): Promise<void> {
    await eventually(
      () => runScript(lab(), 'lb2', 'ls /opt/lvs-agent'),
      (names) => !names.includes('incoming'),
    );
    await runScript(lab(), 'lb2', 'cd /opt/lvs-agent; mkdir incoming; echo half | tee incoming/node incoming.tar.gz');
  }

  it('when the cable is unplugged and plugged in again', async () => {
    const path = await writeNextVariant();
    await runScript(lab(), 'lb2', 'systemctl stop lvs-agent');
    const running = startApply(path);
    await running.waitForStderr(/lb2: configuring the director\n/);
    await cutLink(lab(), 'lb2', 'mgmt');
    const result = await running.ended;
    expectOneError(result, 2, 'lb2', /the SSH connection was lost; Check the network/);
    await heal(lab());
    await expectConverges(path);
  });
});
