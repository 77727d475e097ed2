/** Tests `reset` from the configuration to the kernel's table, beside a service that removes its failed realservers. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { TemporarySysctls } from '../../../src/agent/host/temporary-sysctls.ts';
import { ConnectionResetter } from '../../../src/agent/ipvs/connection-resetter.ts';
import { createRescheduleSwitch, withConnectionExpiry } from '../../../src/agent/ipvs/expire-connections.ts';
import { TableReconciler } from '../../../src/agent/ipvs/table-reconciler.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { parseConnectionLine } from '../../../src/model/ipvs-connection.ts';
import { buildDesiredTable, DEFAULT_POLICY } from '../../../src/model/table/desired-table.ts';
import { destinationKey, serviceKey } from '../../../src/model/table/ipvs.ts';
import { runThrough, startVirtualClock } from '../../virtual-clock.ts';
import { FakeClosedConnections } from '../kernel/fakes/fake-closed-connections.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { storedConfig } from '../stored-config-fixture.ts';

const stored = storedConfig(`
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { a: { rip: 10.0.0.21 }, b: { rip: 10.0.0.22 } }
services:
  db: { listen: 10.0.0.9:5432, mode: dr, realservers: [a, { name: b, standby: true }], on_fail: { action: reset, after: 1s }, fail_back: { connections: reset } }
  web: { listen: 10.0.0.9:80, mode: dr, on_fail: { action: remove } }
`);
const EXPIRY = 'net.ipv4.vs.expire_nodest_conn';
const FAILED = { verdict: 'down', forMs: 1_000, hasFailed: true };

/** Like Linux 5.9, keeps the entries of deleted destinations until any deletion with expire_nodest_conn flushes all. */
class FlushingIpvs extends FakeIpvs {
  sysctls = new Map([[EXPIRY, '0']]);
  canFlush = true;
  readonly #trash = new Map();

  override async apply(changes) {
    const results = [];
    for (const change of changes) {
      const keys = change.destination && [serviceKey(change.id), destinationKey(change.destination)];
      if (change.op === 'delete-destination') {
        const all = await this.destinations(change.id);
        this.#trash.set(keys.join(), all.find(({ destination }) => destinationKey(destination) === keys[1]).active);
        if (this.canFlush && this.sysctls.get(EXPIRY) === '1') this.#trash.clear();
      }
      results.push(...(await super.apply([change])));
      if (change.op === 'new-destination') this.setCounters(...keys, { active: this.#trash.get(keys.join()) ?? 0 });
    }
    return results;
  }
}

async function start() {
  const folder = mkdtempSync(`${tmpdir()}/reset-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [ipvs, closed, codes] = [new FlushingIpvs(), new FakeClosedConnections(), []];
  const journal = new Journal((line) => codes.push(/code=ipvs\.(\w+)/.exec(line)?.[1]), Date.now);
  const runtime = createRuntime({ ipvs, closed, journal, view: { stored }, onReturn: () => codes.push('resync') });
  const sysctls = {
    read: (name) => ipvs.sysctls.get(name),
    write: (name, value) => void ipvs.sysctls.set(name, value),
  };
  const temporarySysctls = new TemporarySysctls(runtime, sysctls, `${folder}/sysctls.json`, () => undefined);
  const reconciler = new TableReconciler({
    ...runtime,
    ownershipPath: `${folder}/table.json`,
    withdrawn: () => new Set(),
    isInternal: () => false,
    setRescheduling: createRescheduleSwitch(temporarySysctls),
    withConnectionExpiry: (work) => withConnectionExpiry(temporarySysctls, work),
    resetter: new ConnectionResetter({ ...runtime, temporarySysctls }),
  });
  /** @param health - that of the realserver `a`, by service */
  const reconcile = async (health = {}, policy = {}) => {
    const getHealth = (service, name) => (name === 'a' && health[service]) || { verdict: 'up', forMs: 0 };
    const inputs = { getHealth, policy: () => ({ ...DEFAULT_POLICY, ...policy }), overrides: [], wallMs: 0 };
    expect((await reconciler.reconcile(buildDesiredTable(stored.config, inputs), 'test')).errors).toEqual([]);
    const describe = ({ destination, active }) =>
      `${destinationKey(destination).slice(7)} w${destination.weight} c${active}`;
    return ipvs.entries.flatMap(({ destinations }) => destinations.map(describe)).sort();
  };
  const connect = (host, port) => ipvs.setCounters(`tcp 10.0.0.9:${port}`, `10.0.0.${host}:${port}`, { active: 3 });
  await reconcile();
  for (const host of [21, 22]) for (const port of [80, 5432]) connect(host, port);
  return { ipvs, closed, codes, reconcile, connect };
}

it('ends the connections of one service, and keeps those of a realserver that another has removed', async () => {
  const { ipvs, closed, reconcile } = await start();
  await reconcile({ web: FAILED });
  expect(await reconcile({ web: FAILED, db: FAILED })).toEqual(['21:5432 w0 c0', '22:5432 w1 c3', '22:80 w1 c3']);
  expect(ipvs.sysctls.get(EXPIRY)).toBe('0');
  expect(await reconcile({ db: FAILED })).toContain('21:80 w1 c3');
  const toLine = (port, host) =>
    parseConnectionLine(`TCP 0A000005 9C40 0A000009 ${port} 0A0000${host} ${port} ESTABLISHED 899`);
  const lines = [toLine('1538', '15'), toLine('1538', '16'), toLine('0050', '15')];
  expect([...closed.resets, ...closed.selections].map((select) => lines.map(select))).toEqual([
    [true, false, false],
    [true, false, false],
  ]);
});

it('also ends the entries that sync brings later, logs once, and asks for a resync at the return', async () => {
  const { codes, reconcile, connect } = await start();
  await reconcile({ db: FAILED });
  connect(21, 5432);
  expect(await reconcile({ db: FAILED })).toContain('21:5432 w0 c0');
  await reconcile();
  expect(codes.filter((code) => code !== 'table_updated')).toEqual(['connections_reset', 'resync']);
});

it.each([
  ['is only presumed down after a restart', { ...FAILED, hasFailed: false }],
  ['has failed for less than on_fail.after', { ...FAILED, forMs: 999 }],
])('keeps the connections of a realserver that %s', async (_name, db) => {
  expect(await (await start()).reconcile({ db })).toContain('21:5432 w0 c3');
});

it('ends the connections of a standby at the fail-back', async () => {
  const table = await (await start()).reconcile({}, { hasFailedBack: true });
  expect(table).toEqual(['21:5432 w1 c3', '21:80 w1 c3', '22:5432 w0 c0', '22:80 w1 c3']);
});

it('raises a weight before it lowers another', async () => {
  const { ipvs, reconcile } = await start();
  await reconcile({}, { isWaiting: (name) => name === 'b' });
  ipvs.changes.length = 0;
  await reconcile({}, { isWaiting: (name) => name === 'a' });
  expect(ipvs.changes.map(({ destination }) => destination.weight)).toEqual([1, 0, 1, 0]);
});

it('keeps the realserver out of the table of a kernel that cannot flush', async () => {
  startVirtualClock();
  const { ipvs, codes, reconcile } = await start();
  ipvs.canFlush = false;
  await runThrough(reconcile({ db: FAILED }));
  expect((await runThrough(reconcile({ db: FAILED }))).join()).not.toContain('21:5432');
  expect([ipvs.sysctls.get(EXPIRY), codes.includes('expire_failed')]).toEqual(['1', true]);
  await reconcile();
  expect(ipvs.sysctls.get(EXPIRY)).toBe('0');
});
