import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import { listUnpreparedServices } from '../../../../src/controller/host/operations/unprepared-realservers.ts';
import type { AgentState, ServiceState } from '../../../../src/model/status/agent-state.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { agentState, instanceState } from '../facts/agent-state-fixture.ts';
import { freshFacts, runningAgent } from './host-facts-fixture.ts';

const web2 = (cluster: string) => buildDesiredHosts(loadExampleTopology(cluster)).find(({ host }) => host === 'web2')!;
const director = (change: Partial<AgentState>): HostFacts =>
  freshFacts({ agent: runningAgent({ state: agentState(change) }) });

function service(change: Partial<ServiceState>, ...forward: ('dr' | 'tun')[]): AgentState['ipvs'] {
  const counts = { weight: 0, active: 0, inactive: 0, persistent: 0, connections: 0, inPackets: 0, outPackets: 0 };
  const one: ServiceState = {
    name: 'http',
    protocol: 'tcp',
    address: '10.77.1.100',
    port: 80,
    mark: null,
    scheduler: 'wrr',
    flags: [],
    persistenceMs: 0,
    destinations: forward.map((by) => ({
      name: 'web2',
      address: '10.77.1.22',
      port: 80,
      forward: by,
      inBytes: 0,
      outBytes: 0,
      ...counts,
    })),
    ...change,
  };
  return { inSync: true, error: null, leaving: [], services: [one] };
}

const known = director({ ipvs: service({}, 'dr') });
const failing = {
  service: 'http',
  realserver: 'web2',
  check: 'x',
  verdict: 'down',
  since: 0,
  lastError: null,
  latencyMs: null,
} as const;

describe('an unreachable realserver', () => {
  it.each<[string, HostFacts]>([
    ['directors that already forward the same traffic to it', known],
    [
      'a director that has removed it from the table because its check fails',
      director({ ipvs: service({}), checks: [failing] }),
    ],
  ])('can be skipped with %s', (_what, facts) => {
    expect(listUnpreparedServices(web2('dr'), [known, facts])).toEqual([]);
  });

  it.each<[string, HostFacts]>([
    ['on which no agent runs', freshFacts()],
    ['that has another VIP', director({ ipvs: service({ address: '10.77.1.99' }, 'dr') })],
    ['that uses a different forwarding method', director({ ipvs: service({}, 'tun') })],
    ['that does not know it', director({ ipvs: service({}) })],
    ['that knows it for another service', director({ ipvs: service({ name: 'other' }, 'dr') })],
  ])('would receive new traffic from a director %s', (_what, facts) => {
    expect(listUnpreparedServices(web2('dr'), [known, facts])).toEqual(['http']);
  });

  it('is matched to a fwmark service by the VIPs of the VRRP instances', () => {
    const ipvs = service({ name: 'web', address: '', port: 0, mark: 1 }, 'dr');
    const vrrp = { ...agentState().vrrp, instances: [instanceState({ vips: ['10.77.1.105'] })] };
    expect(listUnpreparedServices(web2('fwmark'), [director({ ipvs, vrrp })])).toEqual([]);
    expect(listUnpreparedServices(web2('fwmark'), [director({ ipvs })])).toEqual(['web']);
  });

  it('needs no preparation with weight 0, or with NAT and no managed return route', () => {
    const config = loadExampleTopology('dr');
    const off = config.services.map((item) => ({
      ...item,
      realservers: item.realservers.map((member) => ({ ...member, weight: 0 })),
    }));
    expect(buildDesiredHosts({ ...config, services: off }).flatMap(({ serves }) => serves)).toEqual([]);
    expect(web2('nat').serves).toHaveLength(1);
    const nat = loadExampleTopology('nat');
    const routed = nat.realservers.map((realserver) => ({ ...realserver, gateway: null }));
    expect(buildDesiredHosts({ ...nat, realservers: routed }).flatMap(({ serves }) => serves)).toEqual([]);
  });
});
