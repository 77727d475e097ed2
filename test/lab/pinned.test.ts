/**
 * Tests VRRP changes that make the directors temporarily incompatible. Apply pins the BACKUP while it rolls them out.
 * Throughout, requests succeed and only one director has the VIP and answers ARP for it, even if lvsctl is killed
 * between the two directors.
 */
// @module-tag alone
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type AgentState, agentState, type InstanceState } from '../../src/model/status/agent-state.ts';
import { cutLink, heal } from '../../vm-lab/faults.ts';
import { getMacAddress, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { apply, type CommandResult, findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';
import { confirmOn } from './trial-steps.ts';
import { startVipMonitor } from './vip-monitor.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
/**
 * master_down for VRRP versions 2 and 3 at priority 100, plus one interval. A BACKUP that is not held has become MASTER
 * by then.
 */
const MASTER_DOWN_MS = 3000 + ((256 - 100) / 256) * 1000 + 1000;

let folder = '';
let variantCount = 0;

/** Writes a variant of dr.yaml with these lines in its VRRP instance. */
async function writeVrrpVariant(...lines: readonly string[]): Promise<string> {
  variantCount += 1;
  const text = await readFile(topologyPath('dr'), 'utf8');
  const vrid = lines.some((line) => line.startsWith('vrid:')) ? '' : '    vrid: 51\n';
  const path = join(folder, `variant-${variantCount}.yaml`);
  await writeFile(path, text.replace('    vrid: 51\n', `${vrid}${lines.map((line) => `    ${line}\n`).join('')}`));
  return path;
}

async function applyFile(path: string): Promise<CommandResult> {
  const result = await lvsctl(lab(), ['apply', path, '--yes']);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  return result;
}

async function readStates(path: string): Promise<Record<string, AgentState & { readonly public: InstanceState }>> {
  const { stdout } = await lvsctl(lab(), ['status', path, '--json']);
  const { directors } = JSON.parse(stdout) as { directors: { director: string; state: unknown }[] };
  return Object.fromEntries(
    directors.map(({ director, state: rawState }) => {
      const state = agentState.parse(rawState);
      const instance = state.vrrp.instances.find(({ name }) => name === 'public');
      if (instance === undefined) throw new Error(`${director} has no instance public`);
      return [director, { ...state, public: instance }];
    }),
  );
}

/** Queries the agent directly on the machine, without lvsctl. */
async function readAgentState(machine: Machine): Promise<AgentState> {
  const answer = await sh(lab(), machine, "printf 'GET /v1/state HTTP/1.0\\r\\n\\r\\n' | lvs-agent stdio");
  return agentState.parse(JSON.parse(answer.slice(answer.indexOf('{'))));
}

/** Waits until lb1 is MASTER, lb2 receives its advertisements, and lb2 is not held. */
async function waitUntilStable(path: string): Promise<void> {
  await eventually(
    () => readStates(path),
    ({ lb1, lb2 }) =>
      lb1?.public.state === 'MASTER' && lb2?.public.master === '10.77.1.11' && lb2.public.waitingFor === null,
    30_000,
  );
}

/** Expects that `work` causes no failed request, no move of the VIP and no ARP reply from another host. */
async function expectNoDisruptionDuring(work: () => Promise<void>): Promise<void> {
  const monitor = await startVipMonitor(lab(), VIP);
  const requests = startRequests(lab(), `http://${VIP}/`, { timeoutMs: 2_000, freshSource: true });
  try {
    await requests.until(({ succeeded }) => succeeded > 50, 20_000);
    await work();
  } finally {
    monitor.stop();
  }
  const { sent, causes, longestGap } = await requests.stop();
  console.log(`${sent} requests, failed: ${JSON.stringify(causes)}, longest gap ${longestGap.ms.toFixed(0)} ms`);
  expect(causes).toEqual({});
  expect(monitor.countChanges('lb1').lost).toBe(0);
  expect(monitor.countChanges('lb2')).toEqual({ given: 0, lost: 0 });
  expect(monitor.arpResponders).toEqual([getMacAddress('lb1', 'front')]);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'pinned-'));
  await apply(lab(), 'dr');
  if (!(await findVipOwners(lab(), VIP)).includes('lb1')) throw new Error('lb1 is not MASTER');
});

afterAll(() => rm(folder, { recursive: true, force: true }));

describe('an incompatible VRRP change', () => {
  it('leaves the BACKUP pinned if apply is killed between the directors, and the next apply completes it', async () => {
    const path = await writeVrrpVariant('vrid: 61');
    await expectNoDisruptionDuring(async () => {
      const { stdout: plan } = await lvsctl(lab(), ['plan', path]);
      expect(plan).toMatch(
        /! VRRP public: VRID 51 → 61 +\(incompatible change: BACKUPs cannot take over until all directors are updated\)/,
      );
      // The text shows directors with identical changes together. The JSON output lists each one.
      const { hosts } = JSON.parse((await lvsctl(lab(), ['plan', path, '--json'])).stdout);
      const pin = expect.objectContaining({ sign: '!', what: 'VRRP public: VRID 51 → 61' });
      for (const host of ['lb1', 'lb2'])
        expect(hosts).toContainEqual(expect.objectContaining({ host, changes: expect.arrayContaining([pin]) }));
      expect(plan).toMatch(/^pinned: forced to stay BACKUP while the directors have incompatible VRRP settings; /m);
      const running = startLvsctl(lab(), ['apply', path, '--yes']);
      await running.waitForStderr(/ lb2: holding as BACKUP/);
      await cutLink(lab(), 'lb1', 'mgmt'); // Keeps apply from changing lb1.
      // lb2 now runs the new configuration.
      await running.waitForStderr(/ lb2: verifying/);
      running.kill();
      await running.ended;
      await confirmOn(lab(), 'lb2');
      const killedMs = Date.now();
      const halfApplied = await eventually(
        () => readAgentState('lb2'),
        ({ vrrp }) => vrrp.instances[0]?.master === null && Date.now() - killedMs > 2 * MASTER_DOWN_MS,
        60_000,
      );
      expect(halfApplied.vrrp.instances).toMatchObject([{ vrid: 61, state: 'BACKUP' }]);
      expect(halfApplied.alarms).toEqual([
        expect.stringMatching(/^lb1 has configuration generation \d+, but this director has \d+; run `lvsctl apply`$/),
      ]);
      await heal(lab()); // Data that was already sent to lb1 may arrive now.
      const { stdout: status } = await lvsctl(lab(), ['status', path]);
      expect(status).toMatch(/^public +61 +lb2 +BACKUP .*waiting for lvsctl apply to end the hold \(VRID 51 → 61\)/m);
      expect(status).toMatch(
        /^! lb2: public is held as BACKUP by lvsctl apply \(VRID 51 → 61\) while another director is MASTER; .*, run lvsctl apply again$/m,
      );
      await applyFile(path);
      await waitUntilStable(path);
    });
    expect((await lvsctl(lab(), ['plan', path])).stdout).toMatch(/^Nothing to change$/m);
  });

  it.each([
    ['the version and the first password', ['vrid: 61', 'version: 2', 'authentication: { pass: one }']],
    ['several settings at once', ['transport: multicast']],
  ])('causes no disruption: %s', async (_what, after) => {
    const path = await writeVrrpVariant(...after);
    await expectNoDisruptionDuring(async () => {
      await applyFile(path);
      await waitUntilStable(path);
    });
  });
});
