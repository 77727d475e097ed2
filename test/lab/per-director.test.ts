/** Tests a cluster whose directors have different scripts and realservers. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../wait.ts';
import { apply, findVipOwners, lvsctl, sendRequests, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { expectHealthyUnderLoad } from './layout-commands.ts';

const lab = labForTests({ machines: ['lb1', 'lb2', 'web1', 'web2'] });
const TOPOLOGY = topologyPath('per-director');
const VIP = '10.77.1.100';

async function run(...args: string[]) {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), [...args, '-t', TOPOLOGY]);
  return { exitCode, output: stdout + stderr };
}

async function expectExitCode(code: number, ...args: string[]): Promise<string> {
  const { exitCode, output } = await run(...args);
  expect(exitCode, output).toBe(code);
  return output;
}

const listDestinations = async (director: 'lb1' | 'lb2') =>
  (await sh(lab(), director, 'ipvsadm -Sn')).match(/(?<=-r )\S+/g);

describe('values per director', () => {
  it('gives each director its own IPVS table', async () => {
    await apply(lab(), 'per-director');
    expect([await listDestinations('lb1'), await listDestinations('lb2')]).toEqual([
      ['10.77.1.21:80'],
      ['10.77.1.22:80'],
    ]);
    expect(await sendRequests(lab(), `http://${VIP}/`, 10)).toEqual({ web1: 10 });
  });

  it('is reported as healthy and unchanged', async () => {
    expect(await expectExitCode(0, 'plan')).toContain('Nothing to change');
    console.log(await expectExitCode(0, 'status'));
    await expectHealthyUnderLoad(lab(), 'per-director', VIP);
  });

  it("refuses to drain a director's last realserver", async () => {
    const { exitCode, output } = await run('drain', 'web2');
    expect(exitCode, output).not.toBe(0);
    expect(output).toContain('on lb2');
  });

  it('finds a realserver healthy that only one director checks', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'lvsctl-per-director-'));
    onTestFinished(() => rm(folder, { recursive: true, force: true }));
    const playbook = join(folder, 'wait.yml');
    await writeFile(
      playbook,
      '- hosts: web1,web2\n  gather_facts: false\n  tasks: [{ wait_healthy: { timeout: 20 } }]\n',
    );
    await expectExitCode(0, 'play', playbook);
  });

  it('serves through the other realserver after a planned failover', async () => {
    await expectExitCode(0, 'failover', 'public', '--yes');
    expect(await sendRequests(lab(), `http://${VIP}/`, 10)).toEqual({ web2: 10 });
  });

  it("fails over when the MASTER's own script fails", async () => {
    await sh(lab(), 'web2', 'systemctl stop nginx');
    await eventually(
      () => findVipOwners(lab(), VIP),
      (owners) => owners.join() === 'lb1',
      20_000,
    );
    expect(await sendRequests(lab(), `http://${VIP}/`, 10)).toEqual({ web1: 10 });
    await sh(lab(), 'web2', 'systemctl start nginx');
  });
});
