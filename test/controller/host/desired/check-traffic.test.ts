import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';

function listProbes(perDirector) {
  const { config } = loadTopology(
    `cluster: shop
directors: { lb2: { dip: { eth1: 10.0.0.12 } }, lb1: { dip: { eth1: 10.0.0.11 } } }
realservers: { web2: { rip: 10.0.0.22 }, web1: { rip: 10.0.0.21 } }
vrrp: { public: { vrid: 5, vips: [10.0.0.100], prefer: [lb1, lb2] } }
services:
  http:
    listen: 10.0.0.100:80
    mode: dr
    realservers: [web1]
    checks: [{ tcp: 8008 }, { http: /, port: 8008 }, { tcp: 80 }]
    per_director: { lb1: ${perDirector} }
`,
    '/cluster/topology.yaml',
  );
  return buildDesiredHosts(config).flatMap(({ host, inbound }) =>
    inbound.flatMap(({ isCheck, source, port }) => (isCheck ? `${source} to ${host}:${port}` : [])),
  );
}

it('lists the ports of the checks that each director runs, except the port of the service', () => {
  expect(listProbes('{ checks: [{ tcp: 9009 }] }')).toEqual(['10.0.0.12 to web1:8008', '10.0.0.11 to web1:9009']);
});

it('lists the probes of a director only for the realservers that it uses', () => {
  const probes = listProbes('{ realservers: [web2] }').filter((probe) => probe.endsWith(':8008'));
  expect(probes).toEqual(['10.0.0.11 to web2:8008', '10.0.0.12 to web1:8008']);
});
