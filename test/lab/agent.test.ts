/**
 * Tests the agent's supervisor on real kernels: realserver failures and a crash of the
 * supervisor itself.
 */

import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { agentState } from '../../src/model/status/agent-state.ts';
import { collectRates } from '../../src/model/status/traffic-rates.ts';
import { tryRun } from '../../vm-lab/exec.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { readWithDefaultTiming } from '../example-text.ts';
import { retryBecause } from '../retry.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, sendRequests, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { applyEdited } from './layout-commands.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
/** The default timing of a health check. */
const TIMING = { intervalMs: 5_000, timeoutMs: 2_000, retries: 2, retryDelayMs: 1_000 };
/** The worst-case time to detect a failure, plus one second for a busy machine. */
const DETECTION_MS =
  TIMING.intervalMs + (1 + TIMING.retries) * TIMING.timeoutMs + TIMING.retries * TIMING.retryDelayMs + 1_000;
/** Recovery takes two probes (`rise`), one interval apart. The first one starts within one interval. */
const RECOVERY_MS = 2 * TIMING.intervalMs + 2_000;

async function readAgentState(machine: Machine) {
  const answer = await sh(lab(), machine, "printf 'GET /v1/state HTTP/1.0\\r\\n\\r\\n' | lvs-agent stdio");
  return agentState.parse(JSON.parse(answer.slice(answer.indexOf('{'))));
}

/** Returns the weights in the kernel's table: `1=1 2=2` means that web1 has weight 1 and web2 has weight 2. */
async function readWeights(machine: Machine): Promise<string> {
  const lines = (await sh(lab(), machine, 'ipvsadm -Ln')).split('\n');
  const found = lines.flatMap((line) => /-> 10\.77\.1\.2(\d):80 +\w+ +(\d+)/.exec(line)?.slice(1, 3).join('=') ?? []);
  return found.sort().join(' ');
}

const waitForWeights = (machine: Machine, expected: string, timeoutMs: number) =>
  eventually(
    () => readWeights(machine),
    (seen) => seen === expected,
    timeoutMs,
  );

beforeAll(async () => {
  await applyEdited(lab(), 'dr', () => readWithDefaultTiming('dr'));
  for (const machine of ['lb1', 'lb2'] as const) await waitForWeights(machine, '1=1 2=2', 30_000);
});

describe('a realserver', () => {
  // Each case uses a different realserver, because flap damping delays the recovery of one that fails twice.
  it.each([
    ['stopped', 1, 'systemctl stop nginx', 'systemctl start nginx'],
    ['hanging', 2, 'kill -STOP $(pgrep -x nginx)', 'kill -CONT $(pgrep -x nginx)'],
  ] as const)(
    'that is %s is taken out of service in time on both directors, and returns when it recovers',
    async (_how, number, breakCommand, repairCommand) => {
      const web = `web${number}` as const;
      const [other, weightsWithout] = number === 1 ? ['web2', '1=0 2=2'] : ['web1', '1=1 2=0'];
      await sh(lab(), web, breakCommand);
      try {
        await Promise.all(
          (['lb1', 'lb2'] as const).map((machine) => waitForWeights(machine, weightsWithout, DETECTION_MS)),
        );
        expect(await sendRequests(lab(), URL, 30)).toEqual({ [other]: 30 });
        expect((await readAgentState('lb1')).checks.find(({ realserver }) => realserver === web)).toMatchObject({
          verdict: 'down',
          lastError: expect.stringMatching(`^10[.]77[.]1[.]2${number}:80 `),
        });
      } finally {
        await sh(lab(), web, repairCommand);
      }
      await Promise.all((['lb1', 'lb2'] as const).map((machine) => waitForWeights(machine, '1=1 2=2', RECOVERY_MS)));
      expect(await sendRequests(lab(), URL, 30)).toEqual({ web1: 10, web2: 20 });
    },
  );
});

describe('the agent', () => {
  it(
    'reports a steady rate for steady traffic, whenever it is queried',
    retryBecause('a stalled load generator changes the rate'),
    async () => {
      const [master = 'lb1'] = await findVipOwners(lab(), VIP);
      const traffic = startRequests(lab(), URL, { intervalMs: 25, timeoutMs: 2_000, freshSource: true });
      onTestFinished(async () => void (await traffic.stop()));
      const rate = async () => collectRates((await readAgentState(master)).ipvs.services)[0]?.rates.connections ?? 0;
      await eventually(rate, (now) => now >= 30, 60_000);
      const seen: number[] = [];
      // Four seconds cover two updates of the kernel's rate estimator.
      for (const untilMs = performance.now() + 4_000; performance.now() < untilMs;) seen.push(await rate());
      expect(seen.filter((candidate) => candidate < 20 || candidate > 60)).toEqual([]);
    },
  );

  it('loses no request, VRRP state or connection when it is killed under load', async () => {
    // Earlier tests may have moved the role; only the MASTER has connections to lose.
    const [master = 'lb1'] = await findVipOwners(lab(), VIP);
    const before = await readAgentState(master);
    const traffic = startRequests(lab(), URL, { timeoutMs: 2_000 });
    await traffic.until(({ succeeded }) => succeeded > 50, 10_000);
    await sh(lab(), master, 'kill -9 $(systemctl show lvs-agent -p MainPID --value)');
    const after = await eventually(
      () => readAgentState(master).catch(() => null),
      (state) => state !== null && state.startedAt > before.startedAt && state.vrrp.alive,
      60_000,
    );
    const { succeeded } = traffic.latest() ?? { succeeded: 0 };
    await traffic.until((figures) => figures.succeeded > succeeded + 50, 10_000);
    const { failed } = await traffic.stop();
    expect(failed).toBe(0);
    const [oldInstance, newInstance] = [before.vrrp.instances[0], after?.vrrp.instances[0]];
    expect(newInstance?.state).toBe(oldInstance?.state);
    // The time is stored on the monotonic clock and reported on the wall clock, so two readings can differ by a
    // millisecond.
    expect(Math.abs((newInstance?.since ?? 0) - (oldInstance?.since ?? 0))).toBeLessThan(1_000);
    expect(after?.ipvs.services[0]?.destinations.map(({ connections }) => connections > 0)).toEqual([true, true]);
    // The first start created the table, so the restart must not change it.
    const journal = await tryRun(lab(), master, [
      'journalctl',
      '-u',
      'lvs-agent',
      '--since',
      `@${Math.floor((after?.startedAt ?? 0) / 1000)}`,
      '-g',
      'set-dest|new-',
    ]);
    expect(journal.stdout.split('\n').filter((line) => line.includes('the agent has started'))).toEqual([]);
  });
});
