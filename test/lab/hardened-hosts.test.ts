/** Tests fapolicyd with its stock rules, noexec and dnf, on Debian 13's own kernel. */
// @module-tag alone
import { resolve } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { reboot } from '../../vm-lab/faults.ts';
import { lvsctl, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { runOnAll } from './layout-commands.ts';
import { expectAllModesToServe, expectEmptyPlan, STOCK_TIMEOUT_MS, succeed } from './stock-cluster.ts';

const MACHINES = ['lb1', 'web1'] as const;
const lab = labForTests({ backend: 'qemu', machines: MACHINES });
const TOPOLOGY = situationPath('stock/one-director');
const ADD_ROUTE = 'ip route add default via 10.77.1.254';

/** RHEL's package enables these rules. Debian's has them only as samples. */
const START_FAPOLICYD = `set -e
mkdir -p /etc/fapolicyd/rules.d && cd /usr/share/fapolicyd/sample-rules
cp 10-* 20-* 21-* 30-* 40-* 41-* 42-* 70-* 72-* 90-* 95-* /etc/fapolicyd/rules.d
systemctl enable --quiet --now fapolicyd`;

/** Like the agent's launcher, a program that no package has installed starts another one. */
const canRunFromOpt = async () =>
  (await sh(
    lab(),
    'lb1',
    `d=/opt/lvs-agent/test; mkdir -p $d && cp /bin/busybox /usr/bin/true $d && $d/busybox env $d/true && echo yes; rm -r $d`,
  )) === 'yes';

beforeAll(() => runOnAll(lab(), MACHINES, `${ADD_ROUTE} && echo '${ADD_ROUTE}' >>/etc/lab/boot`), STOCK_TIMEOUT_MS);

describe('a hardened host', { timeout: STOCK_TIMEOUT_MS }, () => {
  it('is refused before the first change, and works after the printed commands and a reboot', async () => {
    expect(await canRunFromOpt()).toBe(true);
    await sh(lab(), 'lb1', START_FAPOLICYD);
    await expect.poll(canRunFromOpt, { timeout: 600_000, interval: 2_000 }).toBe(false);
    await sh(lab(), 'lb1', 'mount --bind /opt /opt && mount -o remount,bind,noexec /opt');
    const { exitCode, stdout, stderr } = await lvsctl(lab(), ['apply', TOPOLOGY, '--yes']);
    console.log(stderr);
    expect([exitCode, stdout]).toEqual([2, expect.not.stringMatching(/changed=[1-9]/)]);
    const commands = [...stderr.matchAll(/(?:mounted with noexec|fapolicyd would block).*\n +(.*)/g)].map(
      ([, command]) => command,
    );
    expect(commands).toHaveLength(2);
    for (const command of commands) await sh(lab(), 'lb1', command);
    await succeed(lab(), 'apply', TOPOLOGY, '--yes');
    await reboot(lab(), 'lb1');
    await expectAllModesToServe(lab());
    await expectEmptyPlan(lab(), TOPOLOGY);
    const runElsewhere = () =>
      sh(lab(), 'lb1', 'cp /bin/busybox /usr/bin/true /srv && /srv/busybox env /srv/true 2>&1 || :');
    await expect.poll(runElsewhere, { timeout: 300_000, interval: 2_000 }).toContain('Operation not permitted');
    await sh(lab(), 'lb1', 'systemctl restart lvs-agent lvs-vrrp');
    await expectAllModesToServe(lab());
    await expectEmptyPlan(lab(), TOPOLOGY);
  });

  it('is rebooted by the patch tasks if `dnf needs-restarting` asks for it', async () => {
    const playbook = resolve(import.meta.dirname, 'situations/stock/patch-play.yaml');
    const wouldReboot = async () => {
      const { stdout } = await lvsctl(lab(), ['play', playbook, '-t', TOPOLOGY, '--check', '--json']);
      return JSON.parse(
        stdout.split('\n').find((line) => /"result".*"task":"reboot"|"task":"reboot".*"result"/.test(line)),
      ).status;
    };
    expect(await wouldReboot()).toBe('skipped');
    await sh(
      lab(),
      'web1',
      `set -e; cd /srv; rm -f /usr/bin/needs-restarting
printf '%s\\n' 'Name: glibc' 'Version: 9' 'Release: 1' 'Summary: test' 'License: MIT' 'BuildArch: noarch' %description %files >test.spec
rpmbuild --quiet -bb -D '_rpmdir /srv' test.spec && rpm -i noarch/*.rpm`,
    );
    console.log(await sh(lab(), 'web1', 'dnf needs-restarting -r 2>&1 || :'));
    expect(await wouldReboot()).toBe('changed');
  });
});
