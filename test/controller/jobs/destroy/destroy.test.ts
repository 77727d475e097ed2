/**
 * Tests destroy against simulated hosts: what remains, the order of removal, and invariants that must hold throughout.
 */
import { describe, expect, it } from 'vitest';
import { destroyHosts } from '../../../../src/controller/jobs/destroy/destroy.ts';
import { planDestroy } from '../../../../src/controller/steps/clean-host/destroy-host.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';

async function destroy(cluster: SimulatedCluster, name: string, only?: readonly string[]) {
  const config = loadExampleTopology(name);
  const { hosts, shared } = await cluster.runs(config);
  return destroyHosts({ hosts, shared, absent: [], emit: () => {}, stopping: () => false }, config, only);
}

/** Returns the observable state of a host. */
function getHostState(cluster: SimulatedCluster, name: string) {
  const { addresses, rules, files, active, enabled, via, linksUp, sysctls } = cluster.host(name);
  const own = [...sysctls].filter(([key]) => /arp_/.test(key) && !/^net.ipv4.vs/.test(key));
  const paths = [...files.keys()].filter((path) => !path.startsWith('/var/lib/lvs-agent/'));
  return { addresses, rules, paths, active, enabled, via, linksUp, own };
}

describe('destroy', () => {
  it.each(['dr', 'nat', 'tun', 'fwmark', 'dual-master'])('removes everything that %s installed', async (name) => {
    const cluster = new SimulatedCluster();
    const hosts = ['lb1', 'lb2', 'web1', 'web2'];
    const before = hosts.map((host) => getHostState(new SimulatedCluster(), host));
    await cluster.apply(loadExampleTopology(name));
    expect(await destroy(cluster, name)).toBe('done');
    expect(hosts.map((host) => getHostState(cluster, host))).toEqual(before);
  });

  it('removes the MASTER after the BACKUP, and realservers after all directors', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadExampleTopology('dr'));
    cluster.host('lb1').onYield('public');
    cluster.log.length = 0;
    await destroy(cluster, 'dr');
    const hosts = cluster.log.map((line) => line.split(':')[0]);
    expect(hosts.lastIndexOf('lb1')).toBeLessThan(hosts.indexOf('lb2'));
    expect(hosts.lastIndexOf('lb2')).toBeLessThan(hosts.findIndex((host) => host?.startsWith('web')));
  });

  it('removes only the selected host', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadExampleTopology('nat'));
    cluster.log.length = 0;
    expect(await destroy(cluster, 'nat', ['web2'])).toBe('done');
    expect(getHostState(cluster, 'web2')).toEqual(getHostState(new SimulatedCluster(), 'web2'));
    expect(new Set(cluster.log.map((line) => line.split(':')[0]))).toEqual(new Set(['web2']));
  });

  it('resumes after a failure at any step', async () => {
    const steps = new SimulatedCluster();
    await steps.apply(loadExampleTopology('nat'));
    steps.log.length = 0;
    await destroy(steps, 'nat');
    for (const line of new Set(steps.log)) {
      const [host = '', step = ''] = line.split(': ');
      const cluster = new SimulatedCluster();
      await cluster.apply(loadExampleTopology('nat'));
      cluster.host(host).failing = step;
      expect(await destroy(cluster, 'nat')).toBe('failed');
      cluster.host(host).failing = null;
      expect(await destroy(cluster, 'nat')).toBe('done');
      const { hosts, shared } = await cluster.runs(loadExampleTopology('nat'));
      expect(hosts.flatMap((hostRun) => planDestroy(hostRun, shared).map(({ what }) => what))).toEqual([]);
    }
  });
});
