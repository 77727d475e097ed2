/** Confirms on real kernels what test/simulation/overlaps.test.ts plays: faults during a change, a cut or a restart. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { cutLink, heal, powerOff, powerOn } from '../../vm-lab/faults.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { findVipOwners, lvsctl, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess } from './layout-commands.ts';
import { LONG, WAIT } from './resync/commands.ts';
import { openIdleConnections, readState, URLS, waitUntilReady } from './resync/steps.ts';
import { waitForSync } from './scale-out/steps.ts';
import { confirmOn, killAtCanary } from './trial-steps.ts';

describe('with VRRP, default timers and no fail-open', () => {
  const lab = labForTests();
  const isolate = (director) => Promise.all(['front', 'back'].map((network) => cutLink(lab(), director, network)));
  const waitForOwners = (...owners) => expect.poll(() => findVipOwners(lab(), '10.77.1.140'), WAIT).toEqual(owners);
  const readInstances = async (director) => (await readState(lab(), director)).vrrp.instances;
  const countTransitions = async (director) => (await readInstances(director)).map(({ transitions }) => transitions);
  const run = async (...args) => requireSuccess(await lvsctl(lab(), args));

  async function writeTopology({ vrid = 81, preempt = false } = {}) {
    const folder = await mkdtemp(join(tmpdir(), 'lvsctl-overlaps-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const text = (await readFile(situationPath('resync/dr-and-nat'), 'utf8'))
      .replace(/^check_defaults.*\n/m, '')
      .replaceAll('scheduler: rr', '$&, fail_open: false')
      .replace('vrid: 81', `vrid: ${vrid}, preempt: ${preempt}`)
      .replace('vrid: 82', `vrid: ${vrid + 1}, preempt: ${preempt}`);
    await writeFile(join(folder, 'topology.yaml'), text);
    return join(folder, 'topology.yaml');
  }

  async function applyWithLb1AsMaster(options) {
    const path = await writeTopology(options);
    await run('apply', path, '--yes');
    // A preemption begins when the trial is confirmed, and would overtake the command.
    if (options?.preempt) await waitUntilReady(lab(), 'lb1', 'MASTER');
    else await run('failover', '--back', '-t', path);
    await waitUntilReady(lab(), 'lb2');
  }

  /** Kills an apply of other VRIDs when only lb2 has them. */
  async function giveVridToLb2(vrid) {
    await killAtCanary(lab(), await writeTopology({ vrid }));
    await confirmOn(lab(), 'lb2');
    expect([(await readInstances('lb1'))[0].vrid === vrid, (await readInstances('lb2'))[0].vrid]).toEqual([
      false,
      vrid,
    ]);
  }

  /** Every weight is 0 when the checks have had their time. */
  async function waitUntilChecksFail(director) {
    const hasFailed = async () => {
      const { at, checks } = await readState(lab(), director);
      return checks.every(({ verdict, since }) => verdict === 'down' && at - since >= 5_000);
    };
    await expect.poll(hasFailed, WAIT).toBe(true);
  }

  /** Expects that `work` loses no idle connection, no busy one and no new request, in DR and NAT. */
  async function expectNoLoss(work) {
    const countLost = await openIdleConnections(lab(), URLS, 10);
    const busy = Object.values(URLS).map((url) =>
      startLongLivedConnections(lab(), url, { everyMs: 500, freshSource: true }),
    );
    const plan = { intervalMs: 100, timeoutMs: 5_000, freshSource: true };
    const requests = Object.values(URLS).map((url) => startRequests(lab(), url, plan));
    for (const load of requests) await load.until(({ succeeded }) => succeeded > 20, 20_000);
    await work();
    const result = {
      busy: await Promise.all(busy.map(async (load) => (await load.stop()).cutConnections)),
      failed: await Promise.all(requests.map(async (load) => (await load.stop()).causes)),
      idle: await countLost(),
    };
    console.log(JSON.stringify(result));
    expect(result).toEqual({ busy: [0, 0], failed: [{}, {}], idle: { dr: 0, nat: 0 } });
  }

  it.each([true, false])(
    'loses no connection when the MASTER is cut off and returns (preempt: %s)',
    LONG,
    async (preempt) => {
      await applyWithLb1AsMaster({ preempt });
      const countLost = await openIdleConnections(lab(), URLS, 10);
      await waitForSync(lab(), ['lb1', 'lb2']);
      await isolate('lb1');
      await waitForOwners('lb1', 'lb2');
      const transitions = await countTransitions('lb2');
      await expectNoLoss(async () => {
        await waitUntilChecksFail('lb1');
        await heal(lab(), 'lb1');
        await waitForOwners('lb2');
        if (!preempt) await waitUntilReady(lab(), 'lb1');
      });
      if (preempt) await waitUntilReady(lab(), 'lb1', 'MASTER');
      expect(await countLost()).toEqual({ dr: 0, nat: 0 });
      const { checks, vrrp } = await readState(lab(), 'lb1');
      if (preempt) expect(vrrp.instances[0].since).toBeGreaterThan(Math.min(...checks.map(({ since }) => since)));
      else expect(await countTransitions('lb2')).toEqual(transitions);
    },
  );

  it('keeps a director BACKUP that boots with the old VRIDs, however slowly its supervisor starts', LONG, async () => {
    await applyWithLb1AsMaster();
    const dropIn = '/etc/systemd/system/lvs-agent.service.d';
    await sh(
      lab(),
      'lb1',
      `mkdir -p ${dropIn}; printf '[Service]\\nExecStartPre=/bin/sleep 15\\n' >${dropIn}/slow.conf; sync`,
    );
    const countLost = await openIdleConnections(lab(), URLS, 10);
    await giveVridToLb2(91);
    await powerOff(lab(), 'lb1');
    await expect.poll(() => findVipOwners(lab(), '10.77.1.140', ['lb2']), WAIT).toEqual(['lb2']);
    await expectNoLoss(async () => {
      await powerOn(lab(), 'lb1');
      const hasResults = async () => (await readState(lab(), 'lb1'))?.checks.every(({ verdict }) => verdict === 'up');
      await expect.poll(hasResults, WAIT).toBe(true);
    });
    expect(await countLost()).toEqual({ dr: 0, nat: 0 });
    expect(await readInstances('lb1')).toMatchObject(Array(2).fill({ state: 'BACKUP', transitions: 1 }));
  });
});
