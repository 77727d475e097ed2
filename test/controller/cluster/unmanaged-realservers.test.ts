/** Tests that the plan, the clean-up and a rollback leave an unmanaged realserver to its owner. */
import { describe, expect, it } from 'vitest';
import { restoreTopology } from '../../../src/controller/jobs/rollback/restore-topology.ts';
import { listClusterChanges } from '../../../src/controller/judge/plan/cluster-changes.ts';
import { findRemovedHosts } from '../../../src/controller/judge/plan/removed-host-records.ts';
import { loadConfig, SHOP } from '../judge/verify/director-views.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const withKeys = (keys) => SHOP.replace('10.77.1.22 }', `10.77.1.22, ${keys} }`);
const UNMANAGED = withKeys('managed: false');
const WITHOUT = SHOP.replace(/ {2}web2:.*\n/, '').replace(', web2', '');

it('keeps the settings of a host that becomes unmanaged, and has nothing to change when it is managed again', async () => {
  const cluster = new SimulatedCluster();
  expect((await cluster.apply(loadConfig(SHOP))).ended).toBe('done');
  const { ended, hosts } = await cluster.apply(loadConfig(UNMANAGED));
  expect([ended, hosts.map(({ target }) => target.wanted.host)]).toEqual(['done', ['lb1', 'lb2', 'web1']]);
  expect(findRemovedHosts(loadConfig(UNMANAGED), [loadConfig(SHOP)], [])).toEqual([]);
  expect((await cluster.pendingChanges(loadConfig(SHOP))).filter((change) => change.startsWith('web2'))).toEqual([]);
});

it('cleans up a removed realserver only if no director knows it as unmanaged', () => {
  const listRemoved = (...running) =>
    findRemovedHosts(
      loadConfig(WITHOUT),
      running.map((text) => loadConfig(text)),
      [],
    ).map(({ name }) => name);
  expect(listRemoved(SHOP)).toEqual(['web2']);
  expect(listRemoved(UNMANAGED)).toEqual([]);
  expect(listRemoved(SHOP, UNMANAGED)).toEqual([]);
});

describe('the plan', () => {
  const asksOwner = (before, after) =>
    listClusterChanges(loadConfig(before), loadConfig(after)).some(({ what }) =>
      what.includes('export realserver web2'),
    );

  it('asks the owner to act only if the host needs other settings', () => {
    expect(asksOwner(WITHOUT, UNMANAGED)).toBe(true);
    expect(asksOwner(UNMANAGED, UNMANAGED.replace('mode: dr', 'mode: tun'))).toBe(true);
    expect(asksOwner(UNMANAGED, withKeys('managed: false, weight: 5'))).toBe(false);
    expect(asksOwner(SHOP, UNMANAGED)).toBe(false);
  });
});

describe('a rollback', () => {
  it.each([
    ['ssh: false', 'weight: 1'],
    ['managed: false', 'ssh: { port: 2222 }'],
    ['sysctl: { net.core.somaxconn: 4096 }', 'managed: false'],
    ['managed: true', 'ssh: false'],
  ])('to `%s` from `%s` does not log in', (stored, current) => {
    const local = { text: withKeys(current), config: loadConfig(withKeys(current)), folder: '/ops' };
    const { config } = restoreTopology({ text: withKeys(stored), reconstructed: false }, local, 'old');
    expect(config.realservers.map(({ unmanaged }) => unmanaged)).toEqual([undefined, true]);
  });
});
