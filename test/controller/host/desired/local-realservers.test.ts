/** Tests the desired state of directors that are also realservers. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';

const EXAMPLE = readFileSync(new URL('../../../../inventory/topologies/two-nodes.yaml', import.meta.url), 'utf8');
const buildHosts = (text: string) => buildDesiredHosts(storedConfig(text).config);

it('gives both directors the VIP on lo, and the modules for local delivery', () => {
  for (const { placed, modules, sysctls } of buildHosts(EXAMPLE)) {
    expect(placed.vips).toEqual([{ device: 'lo', address: '10.77.1.100', prefixLength: 32 }]);
    expect(sysctls).toMatchObject({ 'net.ipv4.conf.all.arp_ignore': '1', 'net.ipv4.conf.all.arp_announce': '2' });
    expect(modules.map(({ name }) => name)).toEqual(expect.arrayContaining(['ip_vs_rr', 'xt_mac']));
  }
});

it('gives them a tunnel in TUN mode', () => {
  const [lb1] = buildHosts(EXAMPLE.replace('mode: dr', 'mode: tun'));
  expect(lb1?.placed).toMatchObject({ tunnel: true, vips: [{ device: 'tunl0' }] });
});

it("accepts the peer's answers to checks through the VIP under strict reverse-path filtering", () => {
  const [lb1] = buildHosts(EXAMPLE.replace('status: 200', 'via: vip'));
  expect(lb1?.sysctls).toMatchObject({ 'net.ipv4.conf.eth1.accept_local': '1', 'net.ipv4.conf.eth1.rp_filter': '2' });
});

it('adds nothing on a director that no other director forwards to', () => {
  const [lb1] = buildHosts(EXAMPLE.replaceAll(/^ {2}lb2:.*\n/gm, '').replace('[lb1, lb2]', '[lb1]'));
  expect(lb1?.placed.vips).toEqual([]);
});
