/** Follows the advice of `firewall: check` on Debian 13's own kernel. lb1 runs firewalld, and lb2 runs ufw. */
// @module-tag alone
import { beforeAll, describe, expect, it } from 'vitest';
import { reboot } from '../../vm-lab/faults.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { DOWNLOAD_BYTES, downloadOverNarrowPath } from './narrow-path.ts';
import {
  expectAllModesToServe,
  expectEmptyPlan,
  STOCK_TIMEOUT_MS,
  STOCK_URLS,
  succeed,
  writeVariant,
} from './stock-cluster.ts';

const MACHINES = ['lb1', 'lb2', 'web1'] as const;
const lab = labForTests({ backend: 'qemu', profile: 'stock', machines: MACHINES });
const TOPOLOGY = situationPath('stock/dual-stack');
const URLS = [...Object.values(STOCK_URLS), 'http://[fd77:1::100]/'];

beforeAll(async () => {
  const addGateway = 'nmcli con mod front ipv6.gateway fd77:1::254 && nmcli device reapply eth1';
  await Promise.all(MACHINES.map((machine) => sh(lab(), machine, addGateway)));
  // The boot script of the profile starts firewalld, and fails if the unit is masked.
  const folder = '/etc/systemd/system/firewalld.service.d';
  await sh(lab(), 'lb2', `mkdir -p ${folder} && printf '[Unit]\\nConditionPathExists=/no\\n' >${folder}/off.conf`);
  await sh(lab(), 'lb2', 'systemctl stop firewalld && ufw allow 22/tcp && ufw --force enable');
}, STOCK_TIMEOUT_MS);

/** Pastes the commands that follow each message about a firewall into a shell of its host. */
async function pasteAdvice(printed: string) {
  const advice = [...printed.matchAll(/(lb1|lb2|web1): the firewall .*((?:\n {4,}\S.*)+)/g)];
  await Promise.all(
    MACHINES.map(async (machine) => {
      const lines = advice.flatMap(([, host, commands]) => (host === machine ? commands.trim().split('\n') : []));
      for (const line of lines) await sh(lab(), machine, line);
    }),
  );
  return [...new Set(advice.map(([, host]) => host))];
}

/** Downloads through the MASTER and then through the other director, and returns the sizes by director. */
async function downloadThroughBoth(urls: readonly string[]) {
  const sizes = {};
  const [master] = await findVipOwners(lab(), '10.77.1.100');
  for (const director of master === 'lb1' ? ['lb1', 'lb2'] : ['lb2', 'lb1']) {
    if (director !== master) await succeed(lab(), 'failover', '-t', TOPOLOGY, '--to', director, '--no-wait');
    await expectAllModesToServe(lab());
    sizes[director] = [];
    for (const url of urls) sizes[director].push(await downloadOverNarrowPath(lab(), url));
  }
  return sizes;
}

const COMPLETE = { lb1: URLS.map(() => DOWNLOAD_BYTES), lb2: URLS.map(() => DOWNLOAD_BYTES) };

describe('stock firewalls', { timeout: STOCK_TIMEOUT_MS }, () => {
  it('let the cluster serve with one MASTER after the printed commands and a reboot', async () => {
    const { stdout, stderr } = await lvsctl(lab(), ['plan', TOPOLOGY]);
    expect(stdout + stderr).toMatch(/lb1: the firewall \(firewalld\).*lb2: the firewall \(ufw, IPv4\)/s);
    expect(await pasteAdvice(stdout + stderr)).toEqual(MACHINES);
    await succeed(lab(), 'apply', TOPOLOGY, '--yes');
    await Promise.all(MACHINES.map((machine) => reboot(lab(), machine)));
    await expectAllModesToServe(lab());
    await expectEmptyPlan(lab(), TOPOLOGY);
    await eventually(
      () => lvsctl(lab(), ['status', TOPOLOGY]),
      ({ exitCode }) => exitCode === 0,
      120_000,
    );
    for (const vip of ['10.77.1.100', 'fd77:1::100']) expect(await findVipOwners(lab(), vip)).toHaveLength(1);
    expect(await sh(lab(), 'lb2', 'ufw status')).toContain('Status: active');
  });

  it('pass large answers over a narrow path', async () => {
    expect(await downloadThroughBoth(URLS)).toEqual(COMPLETE);
  });

  it('are reported if they drop ICMP errors, which does not stop an apply', async () => {
    await sh(
      lab(),
      'lb2',
      "sed -i '/type [23] -j ACCEPT/d' /etc/ufw/before.rules /etc/ufw/before6.rules && ufw reload",
    );
    await sh(lab(), 'lb1', "sed -i '/icmp/d' /etc/firewalld/direct.xml && firewall-cmd --reload");
    expect(await downloadThroughBoth([URLS[0], URLS.at(-1)])).toEqual({ lb1: [0, 0], lb2: [0, 0] });
    expect(await succeed(lab(), 'apply', TOPOLOGY, '--yes')).toMatch(
      /lb1: .*large answers hang.*lb2: .*large answers hang/s,
    );
    const doctor = await lvsctl(lab(), ['doctor', TOPOLOGY]);
    expect(doctor.stdout).toContain('large answers hang');
    expect(doctor.exitCode).not.toBe(0);
  });

  it('pass large answers again with firewall: manage', async () => {
    const managed = writeVariant(TOPOLOGY, 'firewall: manage\n');
    await succeed(lab(), 'apply', managed, '--yes');
    await expectEmptyPlan(lab(), managed);
    expect(await downloadThroughBoth(URLS)).toEqual(COMPLETE);
  });
});
