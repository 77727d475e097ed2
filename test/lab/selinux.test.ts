/** Tests a director and a realserver on Debian 13, with SELinux enforcing Debian's policy. */
// @module-tag alone
import { describe, expect, it } from 'vitest';
import { sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { expectAllModesToServe, expectEmptyPlan, listTraces, STOCK_TIMEOUT_MS, succeed } from './stock-cluster.ts';

const MACHINES = ['lb1', 'web1'] as const;
const lab = labForTests({ backend: 'qemu', selinux: true, machines: MACHINES });
const TOPOLOGY = situationPath('stock/one-director');

const readPolicy = () => Promise.all(MACHINES.map((machine) => sh(lab(), machine, 'getenforce; getsebool -a')));

let tracesBefore: string[][] = [];

describe('a cluster under SELinux', { timeout: STOCK_TIMEOUT_MS }, () => {
  it('serves in every mode without a change of the policy', async () => {
    await Promise.all(MACHINES.map((machine) => sh(lab(), machine, 'ip route add default via 10.77.1.254')));
    tracesBefore = await listTraces(lab(), MACHINES);
    const policy = await readPolicy();
    expect(policy[0]).toMatch(/^Enforcing\n.*^allow_execmem --> off$/ms);
    await succeed(lab(), 'apply', TOPOLOGY, '--yes');
    await expectAllModesToServe(lab());
    await expectEmptyPlan(lab(), TOPOLOGY);
    expect(await sh(lab(), 'lb1', 'lvs-agent ctl status')).toContain('MASTER');
    expect(await readPolicy()).toEqual(policy);
  });

  it("restores the realserver's settings with its own units", async () => {
    await sh(lab(), 'web1', 'systemctl stop lvs-realserver');
    expect(await sh(lab(), 'web1', 'ip rule')).not.toContain('19542');
    await sh(lab(), 'web1', 'systemctl start lvs-realserver');
    await sh(lab(), 'web1', 'ip link set eth2 down; ip link set eth2 up');
    await expectAllModesToServe(lab());
    await expectEmptyPlan(lab(), TOPOLOGY);
  });

  it('is removed without a trace by destroy', async () => {
    await succeed(lab(), 'destroy', TOPOLOGY, '--yes');
    expect(await listTraces(lab(), MACHINES)).toEqual(tracesBefore);
  });
});
