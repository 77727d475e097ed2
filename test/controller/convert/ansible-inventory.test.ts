/** Reads exported inventories back, and compares the SSH settings of each host with those of the topology. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { formatAnsibleInventory, listAnsibleLosses } from '../../../src/controller/convert/ansible-inventory.ts';
import { formatDnsZone } from '../../../src/controller/convert/dns-zone.ts';
import { resolveHosts } from '../../../src/controller/inventory/resolve-hosts.ts';
import { readInventory } from '../../../src/controller/load/load-inventory.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-export-'));
afterAll(() => rmSync(FOLDER, { recursive: true }));

const word = fc.constantFrom(
  'admin',
  'no',
  '0644',
  '1:30',
  '{{7*6}}',
  '{%x%}',
  'a{#b',
  "o'neil",
  'a"b',
  'a\\b',
  'x\u001b[2J',
  'x\u202e',
);
const anySsh = fc.record(
  {
    host: word,
    user: word,
    port: fc.integer({ min: 1, max: 65_535 }),
    identity: word,
    jump: word,
    become: fc.constantFrom('sudo', 'doas'),
  },
  { requiredKeys: [] },
);

function load(shared, director, realserver, group = 'web') {
  return storedConfig(
    JSON.stringify({
      cluster: 'a',
      ssh: shared,
      directors: { lb1: { dip: { eth0: '10.0.0.1' }, ssh: director } },
      realservers: { lb1: { rip: '10.0.0.1', ssh: realserver }, web1: { rip: '10.0.0.2', ssh: realserver } },
      groups: { [group]: ['web1'] },
    }),
  ).config;
}

it('gives each host the settings that it has in the topology, as text', async () => {
  const pick = ({ name, address, hasExplicitAddress, user, port, identity, jump, become }, index) => ({
    settings: [name, user, port, identity, jump, become],
    address: hasExplicitAddress ? address : `10.0.0.${index + 1}`,
  });
  const property = fc.asyncProperty(anySsh, anySsh, anySsh, async (shared, director, realserver) => {
    const config = load(shared, director, realserver);
    const text = formatAnsibleInventory(config);
    expect(text).not.toMatch(/[^\n -~]/);
    writeFileSync(join(FOLDER, 'hosts.yaml'), text);
    const inventory = await readInventory([join(FOLDER, 'hosts.yaml')], {});
    expect(resolveHosts(load({}, {}, {}), inventory).map(pick)).toEqual(resolveHosts(config, null).map(pick));
  });
  await fc.assert(property, { numRuns: 100 });
});

it('reports a password and a group that it leaves out', () => {
  const config = load({ become_password: 'secret-text' }, {}, {}, 'directors');
  expect(listAnsibleLosses(config).map(({ path }) => path)).toEqual(['ssh.become_password', 'groups.directors']);
  expect(formatAnsibleInventory(config).match(/directors|secret/g)).toEqual(['directors']);
});

it('a zone has one record for each address of each name', async () => {
  const addresses = fc.uniqueArray(fc.oneof(fc.ipV4(), fc.constant('2001:db8::1')), { minLength: 1 });
  const property = fc.property(fc.dictionary(fc.domain(), addresses), (dns) => {
    const records = formatDnsZone({ dns }, 60).matchAll(/^(\S+)\. 60 IN (?:A (?=[\d.]+$)|AAAA (?=.*:))(\S+)$/gm);
    const expected = Object.entries(dns).flatMap(([name, own]) => own.map((address) => [name, address]));
    expect([...records].map((match) => match.slice(1))).toEqual(expected);
  });
  await fc.assert(property, { numRuns: 50 });
});
