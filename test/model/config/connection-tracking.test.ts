import { expect, it } from 'vitest';
import { listLayoutNotes } from '../../../src/controller/host/desired/layout-notes.ts';
import { listUntrackedListeners } from '../../../src/model/config/connection-tracking.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';

const SOURCE_NAT = 'listen: 10.0.0.100:443, mode: nat, source_nat: true';

function load(services, more = '') {
  return storedConfig(`cluster: shop
directors: { lb1: { dip: { eth1: 10.0.0.11 }, vips: [10.0.0.100, 10.0.0.101] } }
realservers: { web1: { rip: 10.0.0.21 }, web2: { rip: 10.0.0.22 } }
services:
${Object.entries(services)
  .map(([name, keys]) => `  ${name}: { ${keys}, checks: [{ tcp: 80 }] }`)
  .join('\n')}
${more}`).config;
}

const listPorts = (config) => listUntrackedListeners(config).map(({ port }) => port);

it('exempts DR and TUN services only while IPVS keeps conntrack entries', () => {
  const direct = { a: 'listen: 10.0.0.100:80, mode: dr', b: 'listen: 10.0.0.101:8000-8009, mode: tun' };
  expect(listPorts(load(direct))).toEqual([]);
  expect(listPorts(load({ ...direct, full: SOURCE_NAT }))).toEqual([80, 8000]);
  expect(listPorts(load(direct, 'ipvs: { sysctl: { conntrack: 1 } }'))).toEqual([80, 8000]);
  expect(listLayoutNotes(load({ ...direct, full: SOURCE_NAT })).join()).not.toContain('wait 1 s');
});

it('warns of a range on an address that NAT also uses', () => {
  const config = load({ range: 'listen: 10.0.0.100:8000-8009, mode: dr', full: SOURCE_NAT });
  expect(listPorts(config)).toEqual([]);
  expect(listLayoutNotes(config).join()).toContain('clients of service range that reuse a source port wait 1 s');
});

it('warns if another service can end the connections that on_fail: remove keeps', () => {
  const removing = 'listen: 10.0.0.100:80, mode: dr, on_fail: { action: remove }';
  const other = 'listen: 10.0.0.101:80, mode: dr';
  expect(listLayoutNotes(load({ a: removing, b: other }))).toEqual([
    expect.stringMatching(/service a .*expire_nodest_conn/),
  ]);
  expect(listLayoutNotes(load({ a: removing, b: `${other}, on_fail: { action: remove }` }))).toEqual([]);
});
