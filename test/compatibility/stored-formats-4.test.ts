/** What release 0.27.0 added to the earlier formats must also open whole: trials, scaled weights and a replaced key. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { TrialStore } from '../../src/agent/config/trial-store.ts';
import { ownershipSchema } from '../../src/agent/ipvs/managed-services-schema.ts';
import { PeerSyncKeys } from '../../src/agent/peer-sync/shared-keys.ts';
import { removeWeightScales } from '../../src/agent/table/managed-services.ts';
import { createRuntime } from '../agent/runtime-fixture.ts';
import { VirtualAgent } from '../agent/virtual-agent.ts';
import { openFixtures } from './released.ts';
import { copyStoredFiles } from './stored-files.ts';

const fixtures = openFixtures('0.27.0');
const { getFixturePath, readFixture, readFixtureLines, readJsonFixture } = fixtures;
const { folder, journal, readStored } = copyStoredFiles(fixtures);

it('confirmed.json and undone-trials.json', () => {
  cpSync(getFixturePath('trial'), folder, { recursive: true });
  const store = new TrialStore(createRuntime({ journal, configPath: join(folder, 'config.json') }));
  expect(store.readConfirmed()).toEqual(readJsonFixture('trial/confirmed.json'));
  expect([store.lastUndone]).toEqual(readJsonFixture('trial/undone-trials.json'));
});

it('an open trial, which a starting agent undoes', async () => {
  const agent = new VirtualAgent();
  for (const name of ['config.json', 'confirmed.json', 'last-good.json'])
    agent.fs.writeFileSync(join(agent.folder, name), readFixture(`trial/${name}`));
  await agent.start();
  expect(await agent.state()).toMatchObject({
    config: { generation: 2, hash: readJsonFixture('trial/confirmed.json').hash, error: null },
    undoneTrial: { generation: 3, cause: 'restarted' },
  });
});

it("table.json, whose scale turns the kernel's weights back into the operator's", () => {
  const toEntry = (address, weight) => ({
    service: { id: { kind: 'address', protocol: 'tcp', address, port: 80 } },
    destinations: [{ destination: { weight } }],
  });
  const kernel = [toEntry('10.77.1.100', 2), toEntry('10.77.1.102', 200)];
  expect(removeWeightScales(kernel, ownershipSchema.parse(readStored('table.json')))).toEqual([
    toEntry('10.77.1.100', 2),
    toEntry('10.77.1.102', 2),
  ]);
});

it('exchange.key.next of an unfinished key replacement', () => {
  const keys = new PeerSyncKeys(createRuntime(), getFixturePath('key-replacement/exchange.key'));
  const [id, hex] = readFixtureLines('key-replacement/exchange.key');
  const [nextId, nextHex] = readFixtureLines('key-replacement/exchange.key.next');
  expect([keys.id, keys.nextId]).toEqual([id, nextId]);
  expect(keys.all.map((key) => Buffer.from(key).toString('hex'))).toEqual([nextHex, hex]);
});
