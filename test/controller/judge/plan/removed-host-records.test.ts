/** Tests which hosts count as removed from a topology. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { MANAGED_PATHS } from '../../../../src/controller/host/desired/managed-file.ts';
import { findPins } from '../../../../src/controller/judge/plan/incompatible-vrrp.ts';
import { findRemovedHosts, renderRemovedHosts } from '../../../../src/controller/judge/plan/removed-host-records.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { freshFacts } from '../../host/operations/host-facts-fixture.ts';

function load(name) {
  const url = new URL(`../../../lab/situations/cluster/${name}.yaml`, import.meta.url);
  return loadTopology(readFileSync(url, 'utf8'), name).config;
}

const listRemoved = (before, after) =>
  findRemovedHosts(load(after), [load(before)], []).map(({ role, name }) => `${role} ${name}`);

const withList = (content) => freshFacts({ files: { [MANAGED_PATHS.removedHosts]: { content, managed: null } } });

describe('removed hosts', () => {
  it.each([
    ['base', 'without-lb2', ['director lb2']],
    ['base', 'lb2-replaced', ['director lb2']],
    ['newer-copy', 'base', ['realserver web3']],
    ['base', 'realserver-renamed', []],
    ['newer-copy', 'lb2-replaced', ['director lb2']],
    ['lb2-replaced', 'newer-copy', ['director web3']],
  ])('from %s to %s are %j', (before, after, removed) => {
    expect(listRemoved(before, after)).toEqual(removed);
  });

  it('are remembered after the directors are updated, until they return to the topology', () => {
    const removed = findRemovedHosts(load('base'), [load('newer-copy')], []);
    const director = withList(renderRemovedHosts(removed));
    expect(findRemovedHosts(load('base'), [], [director, director])).toEqual(removed);
    expect(findRemovedHosts(load('newer-copy'), [], [director])).toEqual([]);
  });

  it('exclude a record whose name is not a host name', () => {
    const director = withList('-oX realserver shop pending 10.0.0.1\nweb9 realserver shop left-over 10.0.0.9\n');
    expect(findRemovedHosts(load('base'), [], [director])).toMatchObject([{ name: 'web9', isLeftOver: true }]);
  });

  it('do not have to take part in the change of VRRP', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(load('base'));
    const { hosts } = await cluster.runs(load('without-lb2'));
    expect(findPins(hosts)).toMatchObject([{ leftOut: ['lb2'] }]);
    expect(findPins(hosts, () => [], ['lb2'])).toEqual([]);
  });
});
