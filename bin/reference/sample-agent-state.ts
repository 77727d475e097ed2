/** An agent state in which every metric has a sample. Only the structure matters: no value appears in the manual. */
import type { AgentState, DestinationState, InstanceState } from '../../src/model/status/agent-state.ts';
import type { ProcessUsage } from '../../src/model/status/metrics.ts';

export const SAMPLE_USAGE: ProcessUsage = { cpuSeconds: 0, residentBytes: 0, openFiles: 0 };

const INSTANCE: InstanceState = {
  name: 'public',
  vrid: 51,
  version: 3,
  interface: 'eth1',
  state: 'MASTER',
  since: 0,
  cause: '',
  priority: 100,
  basePriority: 100,
  vips: [],
  master: null,
  advertIntervalMs: 1000,
  advertsSent: 0,
  advertsReceived: 0,
  dropped: { checksum: 1 },
  waitingFor: null,
  transitions: 0,
  trackers: [{ kind: 'interface', name: 'eth2', weight: 0, state: 'up', isDown: false, error: null }],
  hmac: { mode: 'enforce', keyId: 1, signsWith: 1, agreed: true, settled: true, formerAt: null },
};

const DESTINATION: DestinationState = {
  name: 'web1',
  address: '192.0.2.21',
  port: 443,
  forward: 'dr',
  weight: 1,
  active: 0,
  inactive: 0,
  persistent: 0,
  connections: 0,
  inPackets: 0,
  outPackets: 0,
  inBytes: 0,
  outBytes: 0,
};

export const SAMPLE_STATE: AgentState = {
  schema: 1,
  cluster: 'shop',
  director: 'lb1',
  at: 0,
  release: '',
  version: '',
  startedAt: 0,
  config: { hash: '', generation: 1, error: null },
  vrrp: { alive: true, latenessMs: { last: 0, worst: 0 }, instances: [INSTANCE] },
  ipvs: {
    inSync: true,
    error: null,
    leaving: [],
    services: [
      {
        name: 'https',
        protocol: 'tcp',
        address: '192.0.2.100',
        port: 443,
        mark: null,
        scheduler: 'wlc',
        flags: [],
        persistenceMs: 0,
        destinations: [DESTINATION],
      },
    ],
  },
  load: {
    cpu: { cores: 1, busy: 0, busiestCore: 0 },
    drops: [{ cause: 'receive', interface: 'eth1', total: 0, perSecond: 0 }],
    connections: { entries: 0, buckets: 1 },
    conntrack: { entries: 0, limit: 1 },
  },
  checks: [
    {
      service: 'https',
      realserver: 'web1',
      check: 'https',
      role: true,
      verdict: 'up',
      since: 0,
      lastError: null,
      latencyMs: 1,
      loss: 0,
      usualLatencyMs: 1,
      worstLatencyMs: 1,
      certificateUntil: 0,
      flapping: { falls: 1, rise: 2 },
    },
  ],
  policies: [
    {
      name: 'https',
      quorum: { state: 'up', since: 0, alive: 1, undecided: 0, needed: 1, hysteresis: 0 },
      sorry: null,
      failOpen: null,
      rising: [],
    },
  ],
  overrides: [{ realserver: 'web1', service: null, weight: 1, owner: 'ops', reason: null, since: 0, until: null }],
  exchange: { key: null, peers: [{ director: 'lb2', address: '192.0.2.12', heardAt: 0, generation: 1, agrees: true }] },
  bgp: {
    announcements: [
      {
        name: 'wide',
        vips: [],
        state: 'announced',
        reason: null,
        since: 0,
        tableDigest: '',
        trackers: [{ kind: 'script', name: 'dns', weight: 0, state: 'up', isDown: false, error: null }],
      },
    ],
    sessions: [{ peer: 'router', address: '192.0.2.1', isEstablished: true, detail: '', bfd: 'up', exported: [] }],
    problem: null,
  },
  commands: [
    {
      kind: 'instance',
      name: 'public',
      instances: ['public'],
      role: 'MASTER',
      progress: 'finished',
      running: null,
      failures: [],
      endedLate: null,
      confirmation: null,
    },
  ],
  alarms: [],
};
