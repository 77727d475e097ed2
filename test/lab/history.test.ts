/** Tests the plan, the history and a rollback on real kernels, when an operator applies an outdated topology. */
import { describe, expect, it } from 'vitest';
import { eventually } from '../wait.ts';
import { lvsctl, sendRequests, situationPath, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const [BASE, NEWER] = [situationPath('cluster/base'), situationPath('cluster/newer-copy')];

async function run(exitCode: number, ...args: string[]) {
  const result = await lvsctl(lab(), args);
  expect(result.exitCode, result.stdout + result.stderr).toBe(exitCode);
  return result;
}

async function expectAnswersFrom(realservers: string): Promise<void> {
  const ask = async () =>
    Object.keys(await sendRequests(lab(), 'http://10.77.1.100/', 20))
      .sort()
      .join(' ');
  expect(await eventually(ask, (answered) => answered === realservers, 30_000)).toBe(realservers);
}

describe('plan and history', () => {
  it('the first plan of dr.yaml fits in 35 lines', async () => {
    const { stdout } = await run(2, 'plan', topologyPath('dr'));
    expect(stdout.split('\n').length, stdout).toBeLessThanOrEqual(35);
  });

  it('the plan of an outdated copy names what it reverts, and who applied that', async () => {
    await run(0, 'apply', NEWER, '--yes');
    const { stdout } = await run(2, 'plan', BASE);
    expect(stdout).toMatch(/^Cluster shop runs generation 1, applied by \S+@\S+ at [\d :-]+ UTC$/m);
    expect(stdout).toContain('- realserver web3');
    expect(stdout).toContain('~ service http: web2 weight 3 -> 1');
    expect(stdout).toContain('! service http: web3 gets no new connections');
    expect(stdout).toContain('1 to remove in the cluster');
  });

  it('--service records the configuration that results', async () => {
    const { stderr } = await run(0, 'apply', BASE, '--service', 'http', '--yes');
    expect(stderr).toContain('~ service http: web2 weight 3 -> 1');
    const { entries } = JSON.parse((await run(0, 'history', BASE, '--json')).stdout);
    expect(entries[0]).toMatchObject({ id: '2', command: 'apply --service http', reconstructed: true });
    await expectAnswersFrom('web1 web2');
  });

  it('a rollback brings back a realserver that the local file does not have', async () => {
    const { stderr } = await run(0, 'rollback', '-t', BASE, '--yes');
    expect(stderr).toContain('does not have web3');
    expect(stderr).toContain('now differs from the cluster');
    await expectAnswersFrom('web1 web2 web3');
    await run(0, 'plan', NEWER);
  });
});
