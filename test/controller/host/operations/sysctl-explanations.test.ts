import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { explainSysctl } from '../../../../src/controller/host/operations/sysctl-explanations.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';

const TOPOLOGIES = ['dr', 'nat', 'tun', 'fwmark', 'dual-master', 'ipv6', 'full'];

it('explains every sysctl except those that the topology sets explicitly', () => {
  const set = TOPOLOGIES.flatMap((name) =>
    buildDesiredHosts(loadExampleTopology(name)).flatMap(({ sysctls, director }) =>
      Object.entries({ ...sysctls, ...director?.virtualSysctls }),
    ),
  );
  expect(set.length).toBeGreaterThan(100);
  const unexplained = set.filter(([key, value]) => explainSysctl(key, value) === '').map((pair) => pair.join('='));
  expect([...new Set(unexplained)].sort()).toEqual(['net.core.netdev_max_backlog=10000', 'net.core.somaxconn=4096']);
});

it('gives no reason for a value that lvsctl does not set', () => {
  expect(explainSysctl('net.ipv4.vs.conn_reuse_mode', '1')).toBe('');
});
