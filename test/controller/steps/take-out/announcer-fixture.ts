/** Test support: three directors that announce one VIP. */
import { agentState } from '../../host/facts/agent-state-fixture.ts';
import { loadConfig } from '../../judge/verify/director-views.ts';

export const VIP = '10.9.0.1';
export const BIRD = 'asn: 64513, peers: { router: { address: 10.0.0.254, asn: 64512 } }';
export const DOWN = { session: { isEstablished: false, exported: [] } };
export const WITHDRAWN = { own: { state: 'withdrawn' }, session: { exported: [] } };

export const buildConfig = (daemon = BIRD, keys = '') =>
  loadConfig(`
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } }, lb3: { dip: { eth1: 10.0.0.3 } } }
bgp: { ${daemon}, announce: { public: { vips: [${VIP}]${keys} } } }`);

/** @param rate - the connections and the packets per second */
export function buildState(director, { own, session, rate = 0, inPackets = 0, active = 0, ...rest } = {}) {
  const announcement = {
    name: 'public',
    vips: [VIP],
    state: 'announced',
    reason: null,
    since: 1,
    tableDigest: 'a',
    ...own,
  };
  const sessions = [
    {
      peer: 'router',
      address: '10.0.0.254',
      isEstablished: true,
      detail: 'Established',
      bfd: 'up',
      exported: [VIP],
      ...session,
    },
  ];
  const none = { connections: 0, inPackets: 0, outPackets: 0, inBytes: 0, outBytes: 0 };
  const entries = { weight: 1, active, inactive: 0, persistent: 0 };
  const rates = { ...none, connections: rate, inPackets: rate };
  const destinations = [
    { name: 'web1', address: '10.0.0.21', port: 80, forward: 'dr', ...entries, ...none, inPackets, rates },
  ];
  const service = { name: 'http', protocol: 'tcp', address: VIP, port: 80, mark: null, scheduler: 'mh', flags: [] };
  const base = agentState();
  return agentState({
    director,
    capabilities: ['withdrawal'],
    vrrp: { ...base.vrrp, instances: [] },
    ipvs: { ...base.ipvs, services: [{ ...service, persistenceMs: 0, destinations }] },
    bgp: { daemon: 'bird', announcements: [announcement], sessions, problem: null, ...rest },
  });
}

/** Returns the views of lb1, lb2 and so on. null is a director that does not respond. */
export function buildViews(...changes) {
  return changes.map((own, index) => ({ director: `lb${index + 1}`, state: own && buildState(`lb${index + 1}`, own) }));
}
