import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { AgentState, CheckState, DestinationState } from '../../../src/model/status/agent-state.ts';
import { formatMetrics } from '../../../src/model/status/metrics.ts';
import { formatExposition } from '../../../src/model/status/prometheus-format.ts';
import { agentState, instanceState } from '../../controller/host/facts/agent-state-fixture.ts';
import { parseExposition } from './prometheus-parser.ts';

const check = (realserver: string, verdict: CheckState['verdict'], more: Partial<CheckState> = {}): CheckState => ({
  service: 'http',
  realserver,
  check: `tcp ${realserver}:80`,
  verdict,
  since: 1,
  lastError: null,
  latencyMs: 12.5,
  ...more,
});
const destination = (name: string | null, address: string): DestinationState => ({
  name,
  address,
  port: 80,
  forward: 'dr',
  weight: 2,
  active: 3,
  inactive: 4,
  persistent: 0,
  connections: 50,
  inPackets: 600,
  outPackets: 0,
  inBytes: 70_000,
  outBytes: 0,
});
const service = (more: Partial<AgentState['ipvs']['services'][number]>): AgentState['ipvs']['services'][number] => ({
  name: 'http',
  protocol: 'tcp',
  address: '10.77.1.100',
  port: 80,
  mark: null,
  scheduler: 'wlc',
  flags: [],
  persistenceMs: 0,
  destinations: [destination('web1', '10.77.1.21'), destination(null, '2001:db8::9')],
  ...more,
});
const fullState = agentState({
  vrrp: {
    alive: true,
    latenessMs: { last: 0.25, worst: 8013 },
    instances: [
      instanceState({
        state: 'BACKUP',
        priority: 90,
        transitions: 7,
        advertsReceived: 12,
        dropped: { ttl: 2, checksum: 1 },
        hmac: { mode: 'enforce', keyId: 9, signsWith: 7, agreed: false, settled: false, formerAt: null },
        owners: [{ address: '10.77.1.100', interface: 'eth1', mac: null }],
        trackers: [{ kind: 'script', name: 'nginx', weight: -20, state: 'down', isDown: true, error: 'ended with 1' }],
      }),
      instanceState({ name: 'inside', vrid: 52 }),
    ],
  },
  ipvs: {
    inSync: true,
    error: null,
    leaving: [],
    services: [service({}), service({ name: 'web', protocol: 'fwm', address: '', port: 0, mark: 7 })],
  },
  checks: [
    check('web1', 'up'),
    check('web1', 'up', { check: 'http web1:80 /', latencyMs: null }),
    check('web2', 'up'),
    check('web2', 'down', { check: 'http web2:80 /' }),
    check('web3', 'unknown'),
  ],
  overrides: [{ realserver: 'web2', service: null, weight: 0, owner: 'ann', reason: null, since: 1, until: null }],
  alarms: ['something'],
});

describe('metrics', () => {
  const families = parseExposition(formatMetrics(fullState));
  const value = (name: string, labels: Record<string, string> = {}): number | undefined =>
    [...(families.get(name)?.series.values() ?? [])].find((candidate) =>
      Object.entries(labels).every(([label, text]) => candidate.labels[label] === text),
    )?.value;

  it.each<[string, Record<string, string>, number]>([
    ['lvs_agent_info', { cluster: 'shop', director: 'lb1', version: '0.1.0' }, 1],
    ['lvs_alarms', {}, 1],
    ['lvs_config_refused', {}, 0],
    ['lvs_vrrp_process_up', {}, 1],
    ['lvs_vrrp_lateness_last_seconds', {}, 0.00025],
    ['lvs_vrrp_lateness_worst_seconds', {}, 8.013],
    ['lvs_vrrp_state', { vrrp_instance: 'public', state: 'BACKUP' }, 1],
    ['lvs_vrrp_state', { vrrp_instance: 'public', state: 'MASTER' }, 0],
    ['lvs_vrrp_state', { vrrp_instance: 'inside', state: 'MASTER' }, 1],
    ['lvs_vrrp_priority', { vrrp_instance: 'public' }, 90],
    ['lvs_vrrp_base_priority', { vrrp_instance: 'public' }, 110],
    ['lvs_vrrp_transitions_total', { vrrp_instance: 'public' }, 7],
    ['lvs_vrrp_foreign_owners', { vrrp_instance: 'public' }, 1],
    ['lvs_vrrp_foreign_owners', { vrrp_instance: 'inside' }, 0],
    ['lvs_vrrp_strangers', { vrrp_instance: 'public' }, 0],
    ['lvs_vrrp_adverts_sent_total', { vrrp_instance: 'public' }, 5],
    ['lvs_vrrp_adverts_received_total', { vrrp_instance: 'public' }, 12],
    ['lvs_vrrp_packets_dropped_total', { vrrp_instance: 'public', reason: 'ttl' }, 2],
    ['lvs_vrrp_hmac_key', { vrrp_instance: 'public', mode: 'enforce' }, 7],
    ['lvs_vrrp_hmac_agreed', { vrrp_instance: 'public' }, 0],
    ['lvs_vrrp_tracker_down', { vrrp_instance: 'public', kind: 'script', tracker: 'nginx' }, 1],
    ['lvs_realserver_verdict', { service: 'http', realserver: 'web1', verdict: 'up' }, 1],
    ['lvs_realserver_verdict', { realserver: 'web2', verdict: 'down' }, 1],
    ['lvs_realserver_verdict', { realserver: 'web2', verdict: 'up' }, 0],
    ['lvs_realserver_verdict', { realserver: 'web3', verdict: 'unknown' }, 1],
    ['lvs_check_latency_seconds', { realserver: 'web1', check: 'tcp web1:80' }, 0.0125],
    ['lvs_override_weight', { realserver: 'web2', service: '' }, 0],
    ['lvs_ipvs_in_sync', {}, 1],
    ['lvs_ipvs_weight', { service: 'http', listener: '10.77.1.100:80', destination: '10.77.1.21:80' }, 2],
    ['lvs_ipvs_connections_total', { service: 'web', protocol: 'fwm', listener: '7', realserver: 'web1' }, 50],
    ['lvs_ipvs_in_bytes_total', { service: 'http', realserver: '', destination: '[2001:db8::9]:80' }, 70_000],
  ])('%s %o is %d', (name, labels, expected) => {
    expect(value(name, labels)).toBe(expected);
  });

  it('have one series per VRRP state, of which exactly one is 1', () => {
    const states = [...(families.get('lvs_vrrp_state')?.series.values() ?? [])];
    expect(states).toHaveLength(8);
    expect(states.reduce((sum, item) => sum + item.value, 0)).toBe(2);
  });

  it('are valid for an agent without a configuration', () => {
    const empty = agentState({
      cluster: '',
      vrrp: { alive: false, latenessMs: { last: 0, worst: 0 }, instances: [] },
    });
    expect([...parseExposition(formatMetrics(empty)).keys()]).toContain('lvs_vrrp_process_up');
  });

  it('are valid for arbitrary names', async () => {
    const text = fc.string({ unit: 'grapheme' });
    await fc.assert(
      fc.property(text, text, text, (name, realserver, reason) => {
        const odd = agentState({
          cluster: name,
          vrrp: { ...fullState.vrrp, instances: [instanceState({ name, dropped: { [reason]: 1 } })] },
          checks: [check(realserver, 'up', { check: name }), check(realserver, 'up', { check: name })],
        });
        const parsed = parseExposition(formatMetrics(odd));
        expect([...(parsed.get('lvs_agent_info')?.series.values() ?? [])][0]?.labels['cluster']).toBe(name);
      }),
    );
  });
});

describe('the text format', () => {
  const format = (value: number): string =>
    formatExposition([{ name: 'a', type: 'gauge', help: 'back\\slash\nand line', samples: [{ labels: {}, value }] }]);

  it('formats numbers and escapes help text', () => {
    expect(format(1.5e-7)).toBe('# HELP a back\\\\slash\\nand line\n# TYPE a gauge\na 1.5e-7\n');
    expect([format(Number.POSITIVE_INFINITY), format(Number.NEGATIVE_INFINITY), format(Number.NaN)].map((text) => text.split('\n').at(-2))).toEqual(['a +Inf', 'a -Inf', 'a NaN']); // biome-ignore format: short
    expect(formatExposition([{ name: 'a', type: 'gauge', help: 'x', samples: [] }])).toBe('');
  });

  it.each([
    'a 1\n',
    '# HELP a x\n# TYPE a gauge\na 1',
    '# HELP a x\n# TYPE a gauge\na one\n',
    '# HELP a x\n# TYPE a gauge\na{b="c"} 1\na{b="c"} 2\n',
    '# HELP a x\n# TYPE a gauge\na{b="c",b="d"} 1\n',
    '# HELP a x\n# TYPE a gauge\na{b="c\\x"} 1\n',
    '# HELP a x\n# TYPE a gauge\na{1b="c"} 1\n',
    '# HELP a x\n# TYPE a counter\na 1\n',
    '# HELP a x\n# TYPE a gauge\n# HELP b x\n# TYPE b gauge\na 1\nb 1\n',
    '# HELP a x\n# TYPE a gauge\na 1\n# HELP a x\n# TYPE a gauge\na 2\n',
  ])('rejects %j in the test parser', (text) => {
    expect(() => parseExposition(text)).toThrow();
  });
});
