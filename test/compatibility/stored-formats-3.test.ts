/** The files that release 0.17.0 added to those of the earlier formats must also open whole. */

import fs, { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { WithdrawalStore } from '../../src/agent/bgp/withdrawal-store.ts';
import { ConfigStore } from '../../src/agent/config/config-store.ts';
import { HashTableKeeper } from '../../src/agent/ipvs/hash-table-keeper.ts';
import { readVrrpConfig } from '../../src/agent/vrrp/files/vrrp-config-file.ts';
import { MasterRecordStore } from '../../src/agent/vrrp/process/master-record-store.ts';
import { BIRD_SUFFIXES, BIRD_UNIT } from '../../src/controller/host/desired/bird-config.ts';
import { isFirewalldRule } from '../../src/controller/host/desired/firewall-script.ts';
import { HEADER_MARK } from '../../src/controller/host/desired/managed-file.ts';
import { parseFirewallRecords } from '../../src/controller/host/facts/parse-applied-settings.ts';
import { routingDaemonFact } from '../../src/controller/host/facts/routing-daemon.ts';
import { createRuntime } from '../agent/runtime-fixture.ts';
import { openFixtures } from './released.ts';
import { copyStoredFiles } from './stored-files.ts';

const fixtures = openFixtures('0.17.0');
const { getFixturePath, readFixture, readJsonFixture } = fixtures;
const { folder, journal, readStored } = copyStoredFiles(fixtures);
const configPath = join(folder, 'config.json');

it('withdrawal.json', () => {
  const { state } = new WithdrawalStore(createRuntime({ journal }), folder);
  expect(state).toEqual({ ...readStored('withdrawal.json'), reason: 'new card', writeError: null });
});

it('config.json with announcements', () => {
  writeFileSync(configPath, readFixture('bgp/config.json'));
  expect(new ConfigStore(createRuntime({ journal }), configPath).load()).toEqual({
    stored: readJsonFixture('bgp/config.json'),
    error: null,
  });
});

it('config-vrrp.json', () => {
  // The file names the inode of config.json, which the copy does not have.
  const { ino, size, mtimeNs } = statSync(configPath, { bigint: true });
  const cache = { ...readStored('config-vrrp.json'), source: `${ino} ${size} ${mtimeNs}` };
  writeFileSync(join(folder, 'config-vrrp.json'), JSON.stringify(cache));
  expect(readVrrpConfig(fs, configPath)).toEqual(cache);
});

it('hash-weights.json, which gives the same table digest', () => {
  const service = {
    id: { kind: 'address', protocol: 'tcp', address: '10.77.9.100', port: 80 },
    scheduler: 'mh',
  };
  const readDigest = (name: string, drainedWeight: number) => {
    const destinations = [{ destination: { address: '10.77.1.22', port: 80, weight: drainedWeight } }];
    const keeper = new HashTableKeeper(createRuntime({ path: join(folder, name), journal }));
    return keeper.createDigester(
      [{ name: 'http', service, hashWeights: new Map() }],
      [{ service, destinations }],
    )(['http']);
  };
  writeFileSync(join(folder, 'empty.json'), '{}');
  expect(readDigest('hash-weights.json', 0)).toBe(readDigest('empty.json', 2));
  expect(readDigest('hash-weights.json', 0)).not.toBe(readDigest('empty.json', 0));
});

it('vrrp-masters.json', () => {
  const store = new MasterRecordStore({ path: join(folder, 'vrrp-masters.json') });
  expect([store.get({ interface: 'eth1', vrid: 52, family: 4 })]).toEqual(
    Object.values(readStored('vrrp-masters.json')),
  );
});

it("BIRD's configuration, and the record of its unit", async () => {
  const query = { isWanted: false, header: HEADER_MARK, unit: BIRD_UNIT, suffixes: BIRD_SUFFIXES };
  const script = routingDaemonFact.script(query).replaceAll('/etc/bird', 'bgp');
  const { stdout } = await execa('sh', ['-c', script], { cwd: getFixturePath() });
  expect(routingDaemonFact.parse(stdout)).toMatchObject({ file: 'managed', isTakenOver: true, needsReload: false });
});

it('the records of rules that were added through firewalld', () => {
  const rules = parseFirewallRecords(readFixture('realservers/firewalld/firewall').match(/(?<=^#: ).*/gm));
  expect(rules.filter(isFirewalldRule).map(({ table }) => table)).toEqual(['zone', 'policy', 'direct']);
});
