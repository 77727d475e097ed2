import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { renderModuleOptions } from '../../../../src/controller/host/desired/kernel-modules-file.ts';
import { MANAGED_PATHS } from '../../../../src/controller/host/desired/managed-file.ts';
import { ftpHelperOperation } from '../../../../src/controller/host/operations/ftp-helper.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';
import { CONTEXT, freshFacts } from './host-facts-fixture.ts';

function buildDirector(keys: string) {
  const { config } = storedConfig(`cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2, gateway: external } }
services: { ftp: { ${keys} } }`);
  return buildDesiredHosts(config)[0];
}

it.each([
  ['listen: 10.0.0.9:21, mode: nat', true, ''],
  ['listen: 10.0.0.9:21, mode: nat, ftp: false', false, ''],
  ['listen: 10.0.0.9:21, mode: dr', false, ''],
  ['listen: 10.0.0.9:21/udp, mode: nat', false, ''],
  ['listen: [10.0.0.9:2121, 10.0.0.9:21], mode: nat, ftp: true', true, 'options ip_vs_ftp ports=21,2121\n'],
])('selects the helper and its options for %s', (keys, isLoaded, options) => {
  const { modules, director } = buildDirector(keys);
  expect([modules.some(({ name }) => name === 'ip_vs_ftp'), renderModuleOptions(director, null)]).toEqual([
    isLoaded,
    options,
  ]);
});

const SAVED = { [MANAGED_PATHS.modules]: { content: 'ip_vs\nip_vs_ftp\n', managed: null } };

it.each([
  ['keeps a helper with the right port', 'listen: 10.0.0.9:21', [21], SAVED, []],
  ["keeps the operator's additional port", 'listen: 10.0.0.9:21', [21, 2121], SAVED, []],
  ['keeps a helper that lvsctl has not loaded', 'listen: 10.0.0.9:80', [21], {}, []],
  ['unloads its own unused helper if it can', 'listen: 10.0.0.9:80', [21], SAVED, [/rmmod.*\|\| :$/]],
  ['must unload a helper that is turned off', 'listen: 10.0.0.9:21, ftp: false', [21], {}, [/rmmod.*exit 1/]],
  ['reloads for a new port', 'listen: 10.0.0.9:99, ftp: 99', [21], SAVED, [/rmmod.*exit 1/, /ip_vs_ftp ports=99$/]],
])('%s', (_title, keys, ftpHelperPorts, files, expected) => {
  const facts = freshFacts({ ftpHelperPorts, files });
  const { commands = [] } = ftpHelperOperation.decide(buildDirector(`mode: nat, ${keys}`), facts, CONTEXT);
  expect(commands.map(({ argv }) => argv.join(' '))).toEqual(expected.map((text) => expect.stringMatching(text)));
});
