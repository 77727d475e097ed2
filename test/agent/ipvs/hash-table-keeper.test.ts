/** The mh tables of announced VIPs must not depend on a director's history. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { HashTableKeeper } from '../../../src/agent/ipvs/hash-table-keeper.ts';
import { TableReconciler } from '../../../src/agent/ipvs/table-reconciler.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { buildDesiredTable } from '../../../src/model/table/desired-table.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { storedConfig } from '../stored-config-fixture.ts';

const root = mkdtempSync(`${tmpdir()}/lvs-hash-`);
afterAll(() => rmSync(root, { recursive: true }));

/** Like the kernel, it remembers the last weight above 0. */
class HashingIpvs extends FakeIpvs {
  hashWeights = new Map();

  apply(changes) {
    for (const { op, destination } of changes) {
      if (op === 'delete-destination') this.hashWeights.delete(destination.address);
      else if (op === 'new-destination' || destination?.weight > 0)
        this.hashWeights.set(destination.address, destination.weight);
    }
    return super.apply(changes);
  }
}

const [SERVICE] = storedConfig(`
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
realservers: { web: { rip: 10.0.0.21 } }
bgp: { daemon: external, announce: { public: { vips: [10.9.0.1] } } }
services: { http: { listen: "10.9.0.1:80", mode: dr, drain: { timeout: 1s } } }`).config.services;

function buildDesired(hosts) {
  const realservers = hosts.map(({ number, weight }) => ({
    ...SERVICE.realservers[0],
    name: `web${number}`,
    address: `10.0.0.${number}`,
    weight,
  }));
  const getHealth = (_service, name) => ({
    verdict: hosts.find(({ number }) => `web${number}` === name).isUp ? 'up' : 'down',
    forMs: 0,
  });
  return buildDesiredTable({ services: [{ ...SERVICE, realservers }] }, { getHealth, overrides: [], wallMs: 0 });
}

function createDirector() {
  const [ipvs, folder, journal] = [
    new HashingIpvs(),
    mkdtempSync(`${root}/`),
    new Journal(
      () => {},
      () => 0,
    ),
  ];
  const run = (work) => work();
  /** Each call stands for a new process of the agent. */
  const converge = async (hosts) => {
    const hashTables = new HashTableKeeper(
      createRuntime({ ipvs, journal, path: `${folder}/hash.json`, keepingConnections: run }),
    );
    const options = { ipvs, journal, hashTables, wall: () => 0, ownershipPath: `${folder}/table.json` };
    const hooks = {
      withdrawn: () => new Set(),
      isInternal: () => false,
      withConnectionExpiry: run,
      setRescheduling() {},
    };
    const [table, desired] = [new TableReconciler(createRuntime({ ...options, ...hooks })), buildDesired(hosts)];
    // A removed realserver first gets weight 0.
    for (const _ of [1, 2]) expect((await table.reconcile(desired, null)).errors).toEqual([]);
    return hashTables.createDigester(desired, table.view.entries)(['http']);
  };
  return { ipvs, converge };
}

const hosts = fc.uniqueArray(
  fc.record({ number: fc.integer({ min: 8, max: 12 }), weight: fc.nat(3), isUp: fc.boolean() }),
  {
    selector: ({ number }) => number,
    minLength: 1,
  },
);

it('gives the same order, hash weights and digest after any history, and then changes nothing', async () => {
  const property = fc.property(fc.array(hosts, { maxLength: 3 }), hosts, async (history, last) => {
    const [old, fresh] = [createDirector(), createDirector()];
    for (const earlier of history) await old.converge(earlier);
    expect(await old.converge(last)).toBe(await fresh.converge(last));
    const sorted = last.toSorted((a, b) => a.number - b.number);
    expect([...old.ipvs.hashWeights]).toEqual(sorted.map(({ number, weight }) => [`10.0.0.${number}`, weight]));
    const [{ destinations }] = await old.ipvs.read();
    expect(
      destinations.toReversed().map(({ destination }) => [destination.weight, destination.upperThreshold]),
    ).toEqual(sorted.map(({ weight, isUp }) => [isUp ? weight : 0, 0]));
    const count = old.ipvs.changes.length;
    await old.converge(last);
    expect(old.ipvs.changes).toHaveLength(count);
  });
  await fc.assert(property, { numRuns: 40 });
});

it('has another digest for another weight of a failed realserver, but not for another health', async () => {
  const digest = (weight, isUp) => createDirector().converge([{ number: 8, weight, isUp }]);
  expect(await digest(2, false)).toBe(await digest(2, true));
  expect(await digest(2, false)).not.toBe(await digest(3, false));
});

it('deletes nothing for a realserver with a higher address', async () => {
  const { ipvs, converge } = createDirector();
  const host = (number) => ({ number, weight: 1, isUp: true });
  await converge([host(9), host(8)]);
  await converge([host(10), host(9), host(8)]);
  expect(ipvs.changes.map(({ op }) => op)).toEqual(['new-service', ...Array(3).fill('new-destination')]);
});
