import { expect, it } from 'vitest';
import { examineDirectors } from '../../../../src/controller/judge/diagnose/examine-directors.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { loadConfig } from '../verify/director-views.ts';

const DROP =
  'table iptables-legacy filter\n-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-A INPUT -p tcp -m tcp --dport 80 -j DROP\n';

async function examine(fact, printed, ...faulty) {
  const [cluster, config, names] = [new SimulatedCluster(), loadConfig(), ['lb1', 'lb2']];
  cluster.host('lb2').role = () => 'BACKUP';
  await cluster.apply(config);
  for (const host of names.map((name) => cluster.host(name)))
    host.prints.set('configuration', host.files.get('/var/lib/lvs-agent/config.json'));
  for (const name of faulty) cluster.host(name).prints.set(fact, printed);
  const connections = new Map(names.map((name) => [name, cluster.host(name).connection()]));
  const findings = await examineDirectors({ config, connections }, names);
  return findings.map(({ code, severity, director }) => `${code} ${severity} ${director}`);
}

it.each([
  ['firewall', DROP, 'host.firewall_blocks failure lb2'],
  ['vitals', 'tracked 99 100\n', 'host.conntrack_full failure lb2'],
  ['vitals', 'drops 00000000:2290 7\n', 'host.sync_drops warning lb2'],
])('finds a fault in the %s of one director, unless the other one has it too', async (fact, printed, expected) => {
  expect(await examine(fact, printed, 'lb2')).toEqual([expected]);
  expect(await examine(fact, printed, 'lb1', 'lb2')).toEqual([]);
});
