/**
 * Tests agent upgrades under load: no request fails, no director changes its role, and the VRRP process restarts only
 * if its code changed.
 */
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { agentState } from '../../src/model/status/agent-state.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { apply, findVrrpPid, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { buildNextVersion } from './next-version.ts';

const lab = labForTests();
const ROOT = resolve(import.meta.dirname, '../..');
const DIRECTORS = ['lb1', 'lb2'] as const;

beforeAll(async () => {
  await apply(lab(), 'dr');
});

async function readAgentSummary(machine: Machine) {
  const answer = await sh(lab(), machine, "printf 'GET /v1/state HTTP/1.0\\r\\n\\r\\n' | lvs-agent stdio");
  const { release, vrrp } = agentState.parse(JSON.parse(answer.slice(answer.indexOf('{'))));
  const pid = await findVrrpPid(lab(), machine);
  return { release, pid, roles: vrrp.instances.map(({ name, state }) => `${name} ${state}`) };
}

it.each([
  [
    'only the agent (with the playbook)',
    ['agent.mjs'],
    false,
    ['play', join(ROOT, 'playbooks/rolling-agent-upgrade.yaml')],
  ],
  ['the agent and the VRRP process', ['agent.mjs', 'vrrp.mjs'], true, ['apply', '--yes']],
])('an upgrade of %s loses no request', async (_what, changed, isVrrpNew, command) => {
  const folder = await buildNextVersion(changed);
  const before = await Promise.all(DIRECTORS.map(readAgentSummary));
  const traffic = startRequests(lab(), 'http://10.77.1.100/', { timeoutMs: 2_000, freshSource: true });
  await traffic.until(({ succeeded }) => succeeded > 50, 10_000);
  await execa(join(folder, 'bin/lvsctl'), [...command, '-t', topologyPath('dr'), '-i', lab().paths.inventory], {
    stdin: 'ignore',
  });
  const { succeeded } = traffic.latest() ?? { succeeded: 0 };
  await traffic.until((figures) => figures.succeeded > succeeded + 300, 20_000);
  const { failed } = await traffic.stop();
  expect(failed).toBe(0);
  const after = await Promise.all(DIRECTORS.map(readAgentSummary));
  expect(after.map(({ roles }) => roles)).toEqual(before.map(({ roles }) => roles));
  expect(after.map(({ release }, at) => release !== before[at]?.release)).toEqual([true, true]);
  expect(after.map(({ pid }, at) => pid !== before[at]?.pid)).toEqual([isVrrpNew, isVrrpNew]);
});
