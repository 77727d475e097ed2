/** Tests simulated realservers that two clusters use, or that had settings before the first apply. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { MANAGED_PATHS } from '../../../src/controller/host/desired/managed-file.ts';
import { applyHosts } from '../../../src/controller/jobs/apply/apply.ts';
import { destroyHosts } from '../../../src/controller/jobs/destroy/destroy.ts';
import { planHosts } from '../../../src/controller/judge/plan/plan.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { SimulatedCluster, withFakeRelease } from './simulated-cluster.ts';

function topology(cluster, director, vip, { mode = 'dr', host = 'web1', settings = '' } = {}) {
  const loaded = loadTopology(
    `cluster: ${cluster}
directors: { ${director}: { dip: { eth1: 10.77.1.1${director.at(-1)} }, vips: [${vip}] } }
realservers: { ${host}: { rip: 10.77.1.21${settings} } }
services: { http: { listen: "${vip}:80", mode: ${mode}, checks: [{ http: / }] } }
`,
    'topology.yaml',
  );
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return loaded.config;
}

const SHOP = topology('shop', 'lb1', '10.77.1.100');
const INTRANET = topology('intranet', 'lb2', '10.77.1.110');
const [SHOP_VIP, INTRANET_VIP] = ['10.77.1.100/32 dev lo', '10.77.1.110/32 dev lo'];
const ARP_IGNORE = 'net.ipv4.conf.all.arp_ignore';

async function startRun(cluster, config) {
  const run = await cluster.runs(config);
  return { ...run, absent: [], emit: () => {}, stopping: () => false };
}

async function apply(cluster, ...configs) {
  for (const config of configs) {
    const { ended, hosts } = await cluster.apply(config);
    expect([ended, hosts.flatMap(({ failure }) => failure ?? [])]).toEqual(['done', []]);
  }
}

async function destroy(cluster, config) {
  expect(await destroyHosts(await startRun(cluster, config), config)).toBe('done');
}

async function planRealserver(cluster, config) {
  const { hosts, shared } = await cluster.runs(config);
  return planHosts(
    hosts.map(({ target, connection, facts }) => ({ target, connection, facts })),
    shared,
  ).at(-1);
}

describe('two clusters on one realserver', () => {
  it('keep their VIPs, also for the next boot, and leave nothing to change', async () => {
    const cluster = new SimulatedCluster();
    await apply(cluster, SHOP, INTRANET);
    expect([...cluster.host('web1').addresses]).toEqual([SHOP_VIP, INTRANET_VIP]);
    expect(cluster.host('web1').files.get(MANAGED_PATHS.realserverScript)).toMatch(
      / vip 10.77.1.100.*\n {2}vip 10.77.1.110/,
    );
    expect([await cluster.pendingChanges(SHOP), await cluster.pendingChanges(INTRANET)]).toEqual([[], []]);
  });

  it('restore the original sysctls only when the last one leaves', async () => {
    const cluster = new SimulatedCluster();
    const web1 = cluster.host('web1');
    web1.sysctls.set(ARP_IGNORE, '2');
    await apply(cluster, SHOP, INTRANET);
    await destroy(cluster, SHOP);
    expect([[...web1.addresses], web1.sysctls.get(ARP_IGNORE)]).toEqual([[INTRANET_VIP], '1']);
    await destroy(cluster, INTRANET);
    expect([web1.addresses.size, web1.files.size, web1.sysctls.get(ARP_IGNORE)]).toEqual([0, 0, '2']);
  });

  it("do not repair each other's VIPs", async () => {
    const cluster = new SimulatedCluster();
    await apply(cluster, SHOP, INTRANET);
    cluster.host('web1').addresses.delete(INTRANET_VIP);
    expect(await cluster.pendingChanges(SHOP)).toEqual([]);
  });

  it('lose no record if both have read the host before either changes it', async () => {
    const cluster = new SimulatedCluster();
    const [shop, intranet] = [await startRun(cluster, SHOP), await startRun(cluster, INTRANET)];
    expect(await withFakeRelease(() => applyHosts(shop, cluster.verifier(SHOP, shop.hosts)))).toBe('done');
    expect(await withFakeRelease(() => applyHosts(intranet, cluster.verifier(INTRANET, intranet.hosts)))).toBe('done');
    await destroy(cluster, INTRANET);
    expect([...cluster.host('web1').addresses]).toEqual([SHOP_VIP]);
    expect(await cluster.pendingChanges(SHOP)).toEqual([]);
  });

  it('cannot have different NAT gateways', async () => {
    const nat = (name, director, vip) => topology(name, director, vip, { mode: 'nat', settings: `, gateway: ${vip}` });
    const cluster = new SimulatedCluster();
    await apply(cluster, nat('shop', 'lb1', '10.77.1.100'));
    expect((await planRealserver(cluster, nat('intranet', 'lb2', '10.77.1.110'))).problems).toEqual([
      expect.stringMatching(/^cluster shop also uses this host, and sends NAT replies .* via 10.77.1.100, but/),
    ]);
  });

  it("leave the other cluster's director intact", async () => {
    const cluster = new SimulatedCluster();
    await apply(cluster, INTRANET);
    const lb2 = cluster.host('lb2');
    const before = new Map(lb2.files);
    const shop = topology('shop', 'lb1', '10.77.1.100', { host: 'lb2' });
    await apply(cluster, shop);
    expect([[...lb2.addresses], await cluster.pendingChanges(INTRANET)]).toEqual([[SHOP_VIP], []]);
    await destroy(cluster, shop);
    expect([lb2.files, lb2.active.has('lvs-agent.service')]).toEqual([before, true]);
  });
});

describe('a realserver with the files of release 0.1.0', () => {
  function createCluster() {
    const cluster = new SimulatedCluster();
    const web1 = cluster.host('web1');
    const folder = new URL('../../compatibility/fixtures/0.1.0/realservers/web2/', import.meta.url);
    const { sysctl, modules, realserverScript, realserverUnit } = MANAGED_PATHS;
    for (const path of [sysctl, modules, realserverScript, realserverUnit])
      web1.files.set(path, readFileSync(new URL(path.split('/').at(-1), folder), 'utf8'));
    web1.sysctls.set(ARP_IGNORE, '1');
    web1.addresses.add(SHOP_VIP).add('10.77.1.102/32 dev tunl0');
    web1.linksUp.add('tunl0');
    return { cluster, web1 };
  }

  it('is taken over whole by the cluster that has one of its VIPs', async () => {
    const { cluster, web1 } = createCluster();
    await apply(cluster, SHOP);
    expect([[...web1.addresses], web1.linksUp.has('tunl0')]).toEqual([[SHOP_VIP], false]);
    await destroy(cluster, SHOP);
    expect([web1.addresses.size, web1.files.size, web1.sysctls.get(ARP_IGNORE)]).toEqual([0, 0, '0']);
  });

  it('keeps these settings, with a warning, while another cluster comes and goes', async () => {
    const { cluster, web1 } = createCluster();
    expect((await planRealserver(cluster, INTRANET)).warnings).toContainEqual(expect.stringContaining('0.1.0'));
    await apply(cluster, INTRANET);
    await destroy(cluster, INTRANET);
    expect([web1.addresses.size, web1.linksUp.has('tunl0'), web1.sysctls.get(ARP_IGNORE)]).toEqual([2, true, '1']);
    await destroy(cluster, SHOP);
    expect([web1.addresses.size, web1.files.size]).toEqual([0, 0]);
  });
});

describe('destroy', () => {
  it('keeps a VIP and a tunnel that were there before', async () => {
    const cluster = new SimulatedCluster();
    const web1 = cluster.host('web1');
    web1.sysctls.set(ARP_IGNORE, '1');
    web1.addresses.add(SHOP_VIP);
    web1.linksUp.add('tunl0');
    const tunnelled = topology('intranet', 'lb2', '10.77.1.110', { mode: 'tun' });
    await apply(cluster, SHOP, tunnelled);
    expect(web1.files.get(MANAGED_PATHS.realserverScript)).not.toContain('ip addr del 10.77.1.100');
    await destroy(cluster, tunnelled);
    await destroy(cluster, SHOP);
    expect([[...web1.addresses], web1.linksUp.has('tunl0'), web1.files.size]).toEqual([[SHOP_VIP], true, 0]);
  });

  it('cleans up a NAT realserver before its gateway', async () => {
    const cluster = new SimulatedCluster();
    const nat = topology('shop', 'lb1', '10.77.1.100', { mode: 'nat', settings: ', gateway: 10.77.1.100' });
    await apply(cluster, nat);
    cluster.log.length = 0;
    await destroy(cluster, nat);
    const hosts = cluster.log.map((line) => line.split(':')[0]);
    expect([...new Set(hosts)]).toEqual(['web1', 'lb1']);
    expect(hosts.lastIndexOf('web1')).toBeLessThan(hosts.indexOf('lb1'));
  });
});
