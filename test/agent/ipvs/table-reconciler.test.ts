import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TableReconciler } from '../../../src/agent/ipvs/table-reconciler.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { messagesOf } from '../../finding-messages.ts';
import { runThrough, startVirtualClock } from '../../virtual-clock.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { createRuntime } from '../runtime-fixture.ts';

const ID = { kind: 'address', protocol: 'tcp', address: '10.77.1.100', port: 80 };
const KEY = 'tcp 10.77.1.100:80';
const SERVICE = {
  id: ID,
  scheduler: 'rr',
  onePacket: false,
  schedulerFallback: false,
  schedulerPort: false,
  persistence: null,
};

function buildDestination(host: number, change = {}) {
  const limits = { upperThreshold: 0, lowerThreshold: 0 };
  return { address: `10.77.1.${host}`, port: 80, forward: 'dr', weight: 1, ...limits, tunnel: null, ...change };
}

function buildTable(change = {}, hosts = [21, 22]) {
  const destinations = hosts.map((host) => buildDestination(host, change));
  return [
    { name: 'http', service: SERVICE, destinations, removed: [], drain: { timeoutMs: 0, waitForPersistent: false } },
  ];
}

/** Like the kernel, keeps the connections of a deleted destination unless they are expired, and restores them with it. */
class ExpiringIpvs extends FakeIpvs {
  isExpiryOn = false;
  /** How many deletions leave their connections in place although expiry is on. */
  slowDeletions = 0;
  /** The number of destinations with a weight, after each batch of changes. */
  readonly servingCounts: number[] = [];
  readonly #trash = new Map<string, number>();

  override async apply(changes) {
    const results = [];
    for (const change of changes) {
      const address = change.destination?.address;
      if (change.op === 'delete-destination') {
        const found = (await this.destinations(ID)).find(({ destination }) => destination.address === address);
        this.#trash.set(address, this.isExpiryOn && this.slowDeletions-- <= 0 ? 0 : found.active);
      }
      results.push(...(await super.apply([change])));
      if (change.op === 'new-destination')
        this.setCounters(KEY, `${address}:80`, { active: this.#trash.get(address) ?? 0 });
    }
    this.servingCounts.push((await this.destinations(ID)).filter(({ destination }) => destination.weight > 0).length);
    return results;
  }
}

async function start(table = buildTable()) {
  const folder = mkdtempSync(`${tmpdir()}/table-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const ipvs = new ExpiringIpvs();
  const time = { wall: 0 };
  const codes: string[] = [];
  const journal = new Journal((line) => codes.push(/code=ipvs\.(\w+)/.exec(line)?.[1]), Date.now);
  const reconciler = new TableReconciler(
    createRuntime({
      ipvs,
      journal,
      wall: () => time.wall,
      ownershipPath: `${folder}/table.json`,
      withdrawn: () => new Set(),
      isInternal: () => false,
      setRescheduling: () => {},
      withConnectionExpiry: (work) => {
        ipvs.isExpiryOn = true;
        return work().finally(() => {
          ipvs.isExpiryOn = false;
        });
      },
    }),
  );
  await reconciler.adopt(true);
  await reconciler.reconcile(table, 'start');
  for (const host of [21, 22]) ipvs.setCounters(KEY, `10.77.1.${host}:80`, { active: 3 });
  codes.length = 0;
  const list = async () =>
    (await ipvs.destinations(ID)).map(
      ({ destination: { forward, weight }, active }) => `${forward} weight ${weight}, ${active} connections`,
    );
  return { ipvs, time, codes, journal, reconciler, list };
}

describe('a change that the agent makes without an event', () => {
  it.each([
    ['a drain that expires', buildTable({ weight: 0 }), buildTable(), 'table_updated'],
    ['a step of slow start', buildTable(), buildTable({ weight: 2 })],
    ['a sorry server that is added', buildTable(), buildTable({}, [21, 22, 23]), 'table_updated'],
    ['a drained realserver that is deleted', buildTable(), buildTable({}, [21]), 'drained_removed'],
  ])('is not an external change: %s', async (_what, before, after, ...expected) => {
    const { reconciler, codes } = await start(before);
    await reconciler.reconcile(after, null);
    expect(codes).toEqual(expected);
  });

  it('is not an external change if the kernel rejects it again and again', async () => {
    const { ipvs, reconciler, codes } = await start();
    ipvs.missingSchedulers.add('mh');
    const table = [{ ...buildTable()[0], service: { ...SERVICE, scheduler: 'mh' } }];
    for (let round = 0; round < 3; round++) await reconciler.reconcile(table, null);
    expect(codes).not.toContain('external_change');
  });
});

describe('a change by another program', () => {
  it.each([
    { op: 'delete-service', id: ID },
    { op: 'set-service', service: { ...SERVICE, scheduler: 'lc' } },
    { op: 'delete-destination', id: ID, destination: buildDestination(21) },
    { op: 'set-destination', id: ID, destination: buildDestination(21, { weight: 9 }) },
    { op: 'new-destination', id: ID, destination: buildDestination(29, { weight: 0 }) },
  ])('is reported, also during a change of the agent: $op', async (change) => {
    const { ipvs, reconciler, codes } = await start();
    await ipvs.apply([change]);
    await reconciler.reconcile(buildTable({}, [21, 22, 23]), 'the configuration has changed');
    expect(codes.toSorted()).toEqual(['external_change', 'table_updated']);
  });

  it('raises an alarm when it is repeated, until ten minutes pass without a repetition', async () => {
    const table = buildTable();
    const { ipvs, time, reconciler, journal } = await start(table);
    const alarmsAt = async (minute: number, isChanged: boolean) => {
      time.wall = minute * 60_000;
      if (isChanged) await ipvs.flush();
      await reconciler.reconcile(table, null);
      return messagesOf(journal.alarms);
    };
    expect(await alarmsAt(0, true)).toEqual([]);
    expect(await alarmsAt(9, true)).toEqual([expect.stringContaining('another program keeps changing the IPVS table')]);
    expect(await alarmsAt(18, false)).toHaveLength(1);
    expect(await alarmsAt(19, false)).toEqual([]);
    expect(await alarmsAt(20, true)).toEqual([]);
  });

  it('is repaired without cutting connections, even if it changed the mode', async () => {
    const { ipvs, reconciler, list } = await start();
    await ipvs.apply([{ op: 'set-destination', id: ID, destination: buildDestination(21, { forward: 'nat' }) }]);
    await reconciler.reconcile(buildTable(), null);
    expect(await list()).toEqual(Array(2).fill('dr weight 1, 3 connections'));
  });
});

describe('a change of mode', () => {
  const MODES = ['dr', 'nat', 'tun'];

  it.each(MODES.flatMap((from) => MODES.filter((to) => to !== from).map((to) => [from, to])))(
    'from %s to %s expires the old connections, while one realserver always serves',
    async (from, to) => {
      const { ipvs, reconciler, codes, list } = await start(buildTable({ forward: from }));
      expect((await reconciler.reconcile(buildTable({ forward: to }), 'apply')).errors).toEqual([]);
      await reconciler.reconcile(buildTable({ forward: to }), null);
      expect(await list()).toEqual(Array(2).fill(`${to} weight 1, 0 connections`));
      expect(Math.min(...ipvs.servingCounts)).toBe(1);
      expect(codes).toEqual(['table_updated']);
    },
  );

  it('waits longer if the kernel has not expired the connections yet', async () => {
    const { ipvs, reconciler, list } = await start(buildTable({ forward: 'nat' }));
    ipvs.slowDeletions = 1;
    await reconciler.reconcile(buildTable(), 'apply');
    expect(await list()).toEqual(Array(2).fill('dr weight 1, 0 connections'));
  });

  it('is completed with a warning if the kernel does not expire the connections', async () => {
    const { ipvs, reconciler, codes, list } = await start(buildTable({ forward: 'nat' }));
    ipvs.slowDeletions = 99;
    startVirtualClock();
    await runThrough(reconciler.reconcile(buildTable(), 'apply'));
    expect(await list()).toEqual(Array(2).fill('dr weight 1, 3 connections'));
    expect(codes).toContain('expire_failed');
  });
});
