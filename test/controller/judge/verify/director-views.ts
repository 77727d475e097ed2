/** Builds the states of the two directors of a small DR cluster. lb1 is MASTER. */
import type { AgentState, CheckState, InstanceState } from '../../../../src/model/status/agent-state.ts';
import type { DirectorView } from '../../../../src/model/status/director-view.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';

export const SHOP = `
cluster: shop
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }
realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }
services:
  http: { listen: 10.77.1.100:80, mode: dr, scheduler: rr, realservers: [web1, web2], checks: [{ http: /index.html }] }
`;

export const loadConfig = (topology = SHOP) => storedConfig(topology).config;

export const NOT_FOUND = { verdict: 'down', latencyMs: null, lastError: 'returned status 404' } as const;

export interface ViewOptions {
  readonly instance?: Partial<InstanceState>;
  /** The results that differ from a passed check, by realserver. */
  readonly checks?: Record<string, Partial<CheckState>>;
  /** Keeps the weights of the realservers that are down. */
  readonly failOpen?: boolean;
  readonly state?: Partial<AgentState>;
}

export function buildServiceState(
  name: string,
  results: readonly (Partial<CheckState> & { readonly realserver: string })[],
  failOpen = false,
) {
  const checks = results.map(
    (result): CheckState => ({
      service: name,
      check: 'http',
      verdict: 'up',
      since: 1,
      lastError: null,
      latencyMs: 1,
      ...result,
    }),
  );
  const counters = {
    active: 0,
    inactive: 0,
    persistent: 0,
    connections: 0,
    inPackets: 0,
    outPackets: 0,
    inBytes: 0,
    outBytes: 0,
  };
  const destinations = checks.map(({ realserver, verdict }) => ({
    name: realserver,
    address: realserver === 'web2' ? '10.77.1.22' : '10.77.1.21',
    port: 80,
    forward: 'dr',
    weight: verdict === 'up' || failOpen ? 1 : 0,
    ...counters,
  }));
  const listener = { protocol: 'tcp', address: '10.77.1.100', port: 80, mark: null };
  const quorum = { state: 'up', since: 1, alive: 2, undecided: 0, needed: 1, hysteresis: 0 };
  const held = failOpen ? { since: 1, realservers: results.map(({ realserver }) => realserver) } : null;
  return {
    checks,
    service: { name, ...listener, scheduler: 'rr', flags: [], persistenceMs: 0, destinations },
    policy: { name, quorum, sorry: null, failOpen: held, rising: [] },
  };
}

export function view(director: 'lb1' | 'lb2', options: ViewOptions = {}): DirectorView {
  const role = director === 'lb1' ? { source: '10.77.1.11' } : { state: 'BACKUP', master: '10.77.1.11' };
  const results = ['web1', 'web2'].map((realserver) => ({ realserver, ...options.checks?.[realserver] }));
  const { checks, service, policy } = buildServiceState('http', results, options.failOpen);
  const base = agentState();
  const peer = {
    director: director === 'lb1' ? 'lb2' : 'lb1',
    address: '10.77.1.1',
    heardAt: base.at,
    generation: 3,
    agrees: true,
  };
  const state = agentState({
    director,
    vrrp: { ...base.vrrp, instances: [instanceState({ ...role, ...options.instance })] },
    ipvs: { ...base.ipvs, services: [service] },
    checks,
    policies: [policy],
    exchange: { key: 'k', peers: [peer] },
    ...options.state,
  });
  return { director, state, silence: null };
}
