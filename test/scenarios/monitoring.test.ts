/** Checks metrics, alert rules and the dashboard with promtool. Each alert must fire for its own fault only. */
// @module-tag promtool

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { formatClusterMetrics, formatMetrics } from '../../src/model/status/metrics.ts';
import { agentState } from '../controller/host/facts/agent-state-fixture.ts';
import { buildState } from '../controller/steps/take-out/announcer-fixture.ts';
import { createAgentState } from '../controller/tui/cluster-fixture.ts';
import { ROOT } from './lvsctl-runner.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-monitoring-'));
afterAll(() => rmSync(folder, { recursive: true }));
const RULES = resolve(ROOT, 'playbooks/monitoring/alerts.yaml');
const DASHBOARD = resolve(ROOT, 'playbooks/monitoring/dashboard.json');

interface Rule {
  readonly alert: string;
  readonly annotations: { readonly runbook: string };
}
const rules: readonly Rule[] = parse(readFileSync(RULES, 'utf8')).groups[0].rules;

async function promtool(...args: string[]): Promise<{ readonly output: string; readonly succeeded: boolean }> {
  const { all, failed } = await execa('promtool', args, { all: true, reject: false });
  return { output: all, succeeded: !failed };
}

const state = agentState({
  bgp: buildState('lb1').bgp,
  commands: [{ kind: 'instance', name: 'public', role: 'MASTER', failures: [], endedLate: null, confirmation: null }],
  exchange: { key: 'k', peers: [{ director: 'lb2', address: '10.77.1.12', heardAt: 1, generation: 3, agrees: true }] },
  policies: [
    {
      name: 'http',
      sorry: null,
      failOpen: null,
      rising: [],
      quorum: { state: 'up', since: 1, alive: 3, undecided: 0, needed: 1, hysteresis: 0 },
    },
  ],
  overrides: [{ realserver: 'web2', service: null, weight: 0, owner: 'ann', reason: null, since: 1, until: null }],
  checks: [
    {
      service: 'http',
      realserver: 'web1',
      check: 'tcp',
      verdict: 'up',
      since: 1,
      lastError: null,
      latencyMs: 1,
      loss: 0,
      usualLatencyMs: 1,
      worstLatencyMs: 2,
    },
  ],
  load: {
    cpu: { cores: 2, busy: 0.1, busiestCore: 0.2 },
    drops: [{ cause: 'backlog', total: 0, perSecond: 0 }],
    connections: { entries: 1, buckets: 8 },
    conntrack: { entries: 1, limit: 8 },
  },
});
const processUsage = { cpuSeconds: 1, residentBytes: 2, openFiles: 3 };

it("metric names and help texts pass promtool's linter", async () => {
  for (const text of [
    formatMetrics(state, processUsage),
    formatClusterMetrics([
      { director: 'lb1', state },
      { director: 'lb2', state: null },
    ]),
  ]) {
    const { all, failed } = await execa('promtool', ['check', 'metrics'], { input: text, all: true, reject: false });
    expect([all, failed]).toEqual(['', false]);
  }
});

it('rules and dashboard use only existing metrics, and each alert has a runbook', () => {
  const { ipvs } = createAgentState('lb1', { services: 1, realservers: 1 }, 1);
  const exposition =
    formatMetrics({ ...state, ipvs }, processUsage) + formatClusterMetrics([{ director: 'lb1', state }]);
  const known = new Set(exposition.match(/^lvs_\w+/gm));
  const dashboard = readFileSync(DASHBOARD, 'utf8');
  JSON.parse(dashboard);
  const unknown = `${readFileSync(RULES, 'utf8')}${dashboard}`
    .match(/\blvs_[a-z_]+/g)
    ?.filter((name) => !known.has(name));
  expect(unknown).toEqual([]);
  const runbooks = readFileSync(resolve(ROOT, 'docs/runbooks.md'), 'utf8');
  for (const { alert, annotations } of rules) {
    expect(annotations.runbook).toBe(`docs/runbooks.md#${alert.toLowerCase()}`);
    expect(runbooks).toContain(`\n## ${alert}\n`);
  }
});

type Series = readonly (readonly [series: string, values: string])[];
const formatSeries = (director: string, name: string, labels = ''): string =>
  `${name}{job="lvs",instance="${director}"${labels === '' ? '' : `,${labels}`}}`;

const announcement = (director, name, value) => [
  formatSeries(director, `lvs_bgp_${name}`, 'announcement="wide"'),
  `${value}x2880`,
];
const session = (director, name, value) => [
  formatSeries(director, `lvs_bgp_${name}`, 'router="edge"'),
  `${value}x2880`,
];
const check = (director, name, value) => [
  formatSeries(director, `lvs_check_${name}`, 'service="http",realserver="web1"'),
  `${value}x2880`,
];
const withdrawn = (director) => [
  announcement(director, 'announced', 0),
  announcement(director, 'packets_per_second', 0),
  [formatSeries(director, 'lvs_bgp_withdrawn'), '1x2880'],
];

/** Builds two days of samples, one per minute, for a healthy cluster of two directors. `change` overrides series. */
function buildClusterSeries(change: Series = []): { series: string; values: string }[] {
  const healthy: Series = ['lb1', 'lb2'].flatMap(
    (item): Series => [
      [formatSeries(item, 'lvs_agent_info', 'cluster="shop"'), '1x2880'],
      [
        formatSeries(item, 'lvs_vrrp_state', 'vrrp_instance="public",state="MASTER"'),
        item === 'lb1' ? '1x2880' : '0x2880',
      ],
      [formatSeries(item, 'lvs_peer_last_heard_seconds', 'peer="other"'), '0+60x2880'],
      [formatSeries(item, 'lvs_vrrp_process_up'), '1x2880'],
      [formatSeries(item, 'lvs_vrrp_lateness_last_seconds'), '0.001x2880'],
      [formatSeries(item, 'lvs_vrrp_transitions_total', 'vrrp_instance="public"'), '1x2880'],
      [formatSeries(item, 'lvs_vrrp_strangers', 'vrrp_instance="public"'), '0x2880'],
      [formatSeries(item, 'lvs_service_quorum', 'service="http"'), '1x2880'],
      [formatSeries(item, 'lvs_service_fail_open', 'service="http"'), '0x2880'],
      [formatSeries(item, 'lvs_realserver_verdict', 'service="http",realserver="web1",verdict="down"'), '0x2880'],
      [formatSeries(item, 'lvs_ipvs_in_sync'), '1x2880'],
      [formatSeries(item, 'lvs_config_generation'), '3x2880'],
      [formatSeries(item, 'lvs_vrrp_state', 'vrrp_instance="public",state="FAULT"'), '0x2880'],
      [formatSeries(item, 'lvs_alarms'), '0x2880'],
      [formatSeries(item, 'lvs_director_dropped_packets_total', 'cause="receive"'), '0+30x2880'],
      ...['director_busiest_core', 'conntrack_fill', 'connection_table_fill'].map((name) => [
        formatSeries(item, `lvs_${name}_ratio`),
        '0.5x2880',
      ]),
      ...['loss_ratio', 'usual_latency_seconds'].map((name) => check(item, name, 0.01)),
      ...['announced', 'min_directors'].map((name) => announcement(item, name, 1)),
      ...['packets_per_second', 'connections_per_second'].map((name) => announcement(item, name, 50)),
      announcement(item, 'standby', 0),
      ...['session_up', 'bfd_up'].map((name) => session(item, name, 1)),
      [formatSeries(item, 'lvs_bgp_withdrawn'), '0x2880'],
      [formatSeries(item, 'lvs_state_timestamp_seconds'), '0+60x2880'],
    ],
  );
  const merged = new Map([...healthy, ...change]);
  return [...merged].map(([series, values]) => ({ series, values }));
}

const FAULTS_BY_ALERT: Readonly<Record<string, Series>> = {
  LvsSplitBrain: [[formatSeries('lb2', 'lvs_vrrp_state', 'vrrp_instance="public",state="MASTER"'), '1x2880']],
  LvsNoMaster: [[formatSeries('lb1', 'lvs_vrrp_state', 'vrrp_instance="public",state="MASTER"'), '0x2880']],
  LvsDirectorSilent: [[formatSeries('lb1', 'lvs_peer_last_heard_seconds', 'peer="other"'), '0x2880']],
  LvsVrrpProcessDown: [[formatSeries('lb1', 'lvs_vrrp_process_up'), '0x2880']],
  LvsVrrpLate: [[formatSeries('lb1', 'lvs_vrrp_lateness_last_seconds'), '0.4x2880']],
  LvsFlapping: [[formatSeries('lb1', 'lvs_vrrp_transitions_total', 'vrrp_instance="public"'), '0+1x2880']],
  LvsForeignVrrp: [[formatSeries('lb1', 'lvs_vrrp_strangers', 'vrrp_instance="public"'), '1x2880']],
  LvsMasterCommandFailed: [
    [formatSeries('lb1', 'lvs_notify_master_failed', 'kind="instance",name="public"'), '1x2880'],
  ],
  LvsNoQuorum: [[formatSeries('lb1', 'lvs_service_quorum', 'service="http"'), '0x2880']],
  LvsFailOpen: [[formatSeries('lb1', 'lvs_service_fail_open', 'service="http"'), '2x2880']],
  LvsStandbysServe: [[formatSeries('lb1', 'lvs_service_standbys_serve', 'service="http"'), '1x2880']],
  LvsSecondWriter: [[formatSeries('lb1', 'lvs_service_second_writers', 'service="http"'), '1x2880']],
  LvsRealserverDown: [
    [formatSeries('lb1', 'lvs_realserver_verdict', 'service="http",realserver="web1",verdict="down"'), '1x2880'],
    check('lb1', 'loss_ratio', 1),
  ],
  LvsTableDiffers: [[formatSeries('lb1', 'lvs_ipvs_in_sync'), '0x2880']],
  LvsConfigDiffers: [[formatSeries('lb1', 'lvs_config_generation'), '4x2880']],
  LvsForgottenDrain: [[formatSeries('lb1', 'lvs_override_weight', 'realserver="web2",service=""'), '0x2880']],
  LvsNoAgents: ['lb1', 'lb2'].map((item) => [formatSeries(item, 'lvs_agent_info', 'cluster="shop"'), '_x2880']),
  LvsAgentMissing: [[formatSeries('lb2', 'lvs_agent_info', 'cluster="shop"'), '1x10 stale']],
  LvsDirectorDown: [
    [formatSeries('lb2', 'lvs_agent_info', 'cluster="shop"'), '1x10 stale'],
    [formatSeries('lb2', 'lvs_director_up'), '1x10 0x2870'],
  ],
  LvsVrrpFault: [[formatSeries('lb2', 'lvs_vrrp_state', 'vrrp_instance="public",state="FAULT"'), '1x2880']],
  LvsAlarms: [[formatSeries('lb1', 'lvs_alarms'), '1x2880']],
  LvsMetricsStale: [[formatSeries('lb1', 'lvs_state_timestamp_seconds'), '0x2880']],
  LvsNotAnnounced: [...withdrawn('lb1'), ...withdrawn('lb2')],
  LvsFewAnnouncers: [...withdrawn('lb1'), announcement('lb2', 'min_directors', 2)],
  LvsRouteMissing: [announcement('lb1', 'announced', 0)],
  LvsBgpSessionDown: [session('lb1', 'session_up', 0), session('lb1', 'bfd_up', 0)],
  LvsBfdDown: [session('lb1', 'bfd_up', 0)],
  LvsNoShare: [announcement('lb1', 'packets_per_second', 0)],
  LvsForgottenWithdrawal: withdrawn('lb1'),
  LvsDropsPackets: [[formatSeries('lb1', 'lvs_director_dropped_packets_total', 'cause="receive"'), '0+600x2880']],
  LvsCpuBusy: [[formatSeries('lb1', 'lvs_director_busiest_core_ratio'), '0.97x2880']],
  LvsConntrackFull: [[formatSeries('lb1', 'lvs_conntrack_fill_ratio'), '0.9x2880']],
  LvsConnectionTableFull: [[formatSeries('lb1', 'lvs_connection_table_fill_ratio'), '1.2x2880']],
  LvsCheckLoss: [check('lb1', 'loss_ratio', 0.2)],
  LvsCheckSlow: [check('lb1', 'usual_latency_seconds', 2)],
};

it('each alert fires for its own fault and for no other', async () => {
  expect(Object.keys(FAULTS_BY_ALERT)).toEqual(rules.map(({ alert }) => alert));
  const toTest = ([broken, change], time) => ({
    interval: '1m',
    input_series: buildClusterSeries(change),
    promql_expr_test: [
      {
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: time,
        exp_samples: broken === '' ? [] : [{ labels: `{alertname="${broken}"}`, value: 1 }],
      },
    ],
  });
  // Only what is forgotten needs a day, and promtool takes long to evaluate a day minute by minute.
  const cases = [['', []], ...Object.entries(FAULTS_BY_ALERT)];
  const quick = cases.filter(([broken]) => !/Forgotten/.test(broken));
  const slow = cases.filter(([broken]) => /^$|Forgotten/.test(broken));
  await expectRuleTestsPass(quick.map((own) => toTest(own, '30m')));
  await expectRuleTestsPass(
    slow.map((own) => toTest(own, '25h')),
    '30m',
  );
});

it('alerts fire when all series of all directors disappear', async () => {
  const series = buildClusterSeries().map((item) => ({ ...item, values: item.values.replace('x2880', 'x10 stale') }));
  const test = {
    expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: '15m',
    exp_samples: [
      { labels: '{alertname="LvsAgentMissing"}', value: 2 },
      { labels: '{alertname="LvsNoAgents"}', value: 1 },
    ],
  };
  await expectRuleTestsPass([{ interval: '1m', input_series: series, promql_expr_test: [test] }]);
});

async function expectRuleTestsPass(tests: readonly object[], interval = '1m'): Promise<void> {
  const file = join(folder, 'test.yaml');
  writeFileSync(file, stringify({ rule_files: [RULES], evaluation_interval: interval, tests }));
  const { output, succeeded } = await promtool('test', 'rules', file);
  expect([succeeded, output]).toEqual([true, expect.stringContaining('SUCCESS')]);
}

it('alerts that compare directors also fire when all series come from one target, as with lvsctl metrics', async () => {
  const tests = [
    'LvsSplitBrain',
    'LvsNoMaster',
    'LvsConfigDiffers',
    'LvsNotAnnounced',
    'LvsFewAnnouncers',
    'LvsRouteMissing',
    'LvsNoShare',
  ].map((alert) => ({
    interval: '1m',
    input_series: buildClusterSeries(FAULTS_BY_ALERT[alert]).map(({ series, values }) => ({
      series: series.replace(',instance=', ',instance="desk",director='),
      values,
    })),
    promql_expr_test: [
      {
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '15m',
        exp_samples: [{ labels: `{alertname="${alert}"}`, value: 1 }],
      },
    ],
  }));
  await expectRuleTestsPass(tests);
});

it('the dashboard counts a connection once even if it is synced to the BACKUP', async () => {
  const { panels }: { panels: { targets: { expr: string }[] }[] } = JSON.parse(readFileSync(DASHBOARD, 'utf8'));
  const name = 'lvs_ipvs_active_connections';
  const query = panels.flatMap(({ targets }) => targets).find(({ expr }) => expr.includes(name));
  const series = ['lb1', 'lb2'].flatMap((item) =>
    ['http', 'smtp'].map((service) => ({
      series: formatSeries(item, name, `service="${service}",realserver="web1"`),
      values: '5',
    })),
  );
  const test = {
    expr: query?.expr.replaceAll(/\$\w+/g, '.*'),
    eval_time: '0m',
    exp_samples: [{ labels: '{realserver="web1"}', value: 10 }],
  };
  await expectRuleTestsPass([{ interval: '1m', input_series: series, promql_expr_test: [test] }]);
});
