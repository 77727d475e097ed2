/** Tests the graphs of the last hour, their marks, the keys that go back in time, and the load of the directors. */

import { describe, expect, it } from 'vitest';
import { findProblems } from '../../../../src/controller/commands/top/cluster-verifier.ts';
import { startPastLoader } from '../../../../src/controller/commands/top/past-loader.ts';
import { updateCluster } from '../../../../src/controller/tui/data/live-cluster-state.ts';
import { buildGraphColumns } from '../../../../src/controller/tui/data/timeline.ts';
import { renderForScreenReader } from '../../../../src/controller/tui/screen/screen-reader.ts';
import { loadConfig } from '../../judge/verify/director-views.ts';
import { createAgentState, createModel, createStore } from '../cluster-fixture.ts';
import { createClusterWith, ONE_SERVICE, pressKeys, renderText, renderUnwrapped } from '../screen-fixture.ts';

const NOW = createAgentState('lb1', ONE_SERVICE, 2).at;
const MINUTE = 60_000;
const LOAD = {
  cpu: { cores: 4, busy: 0.3, busiestCore: 0.97 },
  drops: [{ cause: 'conntrack', total: 900, perSecond: 40 }],
  connections: { entries: 2_048, buckets: 1_024 },
  conntrack: { entries: 256, limit: 256 },
};

/** Each director has an hour of samples, except where `change` returns null. */
function createHour({ change = (_director, sample) => sample, events = [], skewMs = 0 } = {}) {
  const skew = (director) => (director === 'lb2' ? skewMs : 0);
  const base = createClusterWith(({ director, at }) => ({
    capabilities: ['history'],
    at: at + skew(director),
    ...(director === 'lb1' && { load: LOAD }),
  }));
  const updates = ['lb1', 'lb2'].map((director) => {
    const own = director === 'lb1' ? { connections: 50, held: 1 } : { connections: 0, held: 0 };
    const samples = Array.from({ length: 720 }, (_, index) => NOW - (719 - index) * 5_000)
      .flatMap((at) => change(director, { at, ...own, bytes: 0, cpu: 0.1, drops: 0, silentPeers: 0 }) ?? [])
      .map((sample) => ({ ...sample, at: sample.at + skew(director) }));
    return { type: 'samples', director, samples };
  });
  const cluster = [...updates, ...events.map((event) => ({ type: 'event', event }))].reduce(
    (all, update) => updateCluster(all, update, 2_000),
    base,
  );
  return { ...cluster, traffic: { second: 2, samples: [{ connections: 6, bytes: 0 }] } };
}

const createEvent = (minutesAgo, code, message, fields = {}, director = 'lb1') => ({
  seq: minutesAgo,
  at: NOW - minutesAgo * MINUTE,
  director,
  level: 'warning',
  kind: code.split('.')[0],
  code,
  message,
  fields,
});
const DOWN = 'web2 is down for http: check http 10.77.2.2:80 /index.html failed: connection refused';
const EVENTS = [
  createEvent(90, 'config.activated', 'too old'),
  createEvent(50, 'config.activated', 'configuration generation 2 is now active'),
  createEvent(40, 'override.set', 'web1 is drained'),
  createEvent(39.99, 'override.set', 'web1 is drained, synced from lb1', {}, 'lb2'),
  createEvent(30, 'vrrp.transition', 'public: MASTER → FAULT (interface eth1 is down)', {
    from: 'MASTER',
    to: 'FAULT',
  }),
  createEvent(
    29.95,
    'vrrp.transition',
    'public: BACKUP → MASTER (lb1 stopped advertising)',
    { from: 'BACKUP', to: 'MASTER' },
    'lb2',
  ),
  createEvent(10, 'check.realserver_down', DOWN, { realserver: 'web2' }),
  createEvent(9.95, 'check.realserver_down', DOWN, { realserver: 'web2' }, 'lb2'),
];
const hour = createHour({ events: EVENTS });
const listValues = (cluster) =>
  buildGraphColumns({ cluster, at: null, zoom: null }, 'connections', 31)
    .columns.slice(0, -1)
    .map(({ value }) => value);

describe('the graph', () => {
  it('opens filled with the last hour and its marks at 80×24', () => {
    expect(renderText(createModel(hour), 80)).toMatch(/now 6, \w+ ─╮\n.* 60 [ ⣶⣤]+A.{2,5}D.{2,5}F.{5,10}X.*\n.*⣿{18}/);
  });

  it.each([
    ['a BACKUP without samples', (director, sample) => (director === 'lb2' ? null : sample), 50],
    ['a MASTER without samples', (director, sample) => (director === 'lb1' ? null : sample), null],
    [
      'a director that was down',
      (director, own) => (director === 'lb1' ? null : { ...own, connections: 7, silentPeers: 1 }),
      7,
    ],
  ])('tells unknown traffic from none, with %s', (_, change, value) => {
    expect(new Set(listValues(createHour({ change })))).toEqual(new Set([value]));
  });

  it('adds the samples of the same moment although the clocks differ', () => {
    const change = (director, own) => ({
      ...own,
      held: 0,
      connections: own.at < NOW - 30 * MINUTE === (director === 'lb1') ? 50 : 0,
    });
    expect(new Set(listValues(createHour({ change, skewMs: 5 * MINUTE })).slice(1))).toEqual(new Set([50]));
  });

  it('scrolls back to the cursor when it is zoomed in', () => {
    const { columns } = buildGraphColumns({ cluster: hour, at: EVENTS[1].at, zoom: 1 }, 'connections', 31);
    expect(columns.filter(({ isCursor }) => isCursor)).toEqual([{ value: 50, mark: 'A', isCursor: true }]);
  });

  it('draws steady traffic at half the height of the trend column', () => {
    expect(renderText(pressKeys(hour, '2'))).toMatch(/10\.77\.2\.1:80 .*▁▄▄$/m);
  });
});

describe('an earlier moment', () => {
  it('leads from the first screen to the cause of the last incident, and to the log of its host', () => {
    expect(renderUnwrapped(pressKeys(hour, '['), 80, 24)).toContain(`lb1,lb2 ▲ ${DOWN}`);
    expect(pressKeys(hour, '[', 'l').ui.inspection).toEqual({
      kind: 'log',
      host: 'web2',
      isRealserver: true,
      service: 'http',
    });
    expect(renderUnwrapped(pressKeys(hour, '[', '['), 80, 24)).toMatch(
      /lb1 ▲ .*eth1 is down.* lb2 ▲ .*BACKUP → MASTER/,
    );
    expect(
      renderForScreenReader({
        ...pressKeys(hour, '['),
        past: { at: EVENTS[6].at, cluster: { ...hour, findings: [] } },
      }).join('\n'),
    ).toMatch(/Showing .*\n.*connection refused\nCluster health: was/);
  });

  it.each([
    ['left left', 27_000],
    ['{ { }', 307_000],
    ['[ [ ]', 10 * MINUTE],
    ['[ [ [ [ [', 50 * MINUTE],
    ['{ '.repeat(13).trim(), 3_595_000],
    ['[ ]', null],
    ['left right', null],
    ['[ escape', null],
  ])('is chosen with the keys %s', (keys, agoMs) => {
    expect(pressKeys(hour, ...keys.split(' ')).ui.at).toBe(agoMs && NOW - agoMs);
  });

  it('shows the incident in the events panel if that is large enough, and only there', () => {
    const text = renderText(pressKeys(hour, '[', '['), 120, 40);
    expect(text).toMatch(/╭─ Incident .*\n.*eth1 is down.*\n.*BACKUP → MASTER/);
    expect(text.match(/eth1 is down/g)).toHaveLength(1);
  });

  it('is unknown, and not degraded, for a director that has no record', async () => {
    const store = createStore(hour);
    const verify = (views) => findProblems({ ...loadConfig(), instances: [], services: [] }, views);
    startPastLoader(store, [{ name: 'lb1', connection: null }], verify);
    store.press(['left'], 10);
    await expect.poll(() => renderText(store.model())).toMatch(/was UNKNOWN: +lb1, lb2: no record of this moment/);
    store.end();
  });

  it('has no verdict until it is loaded', () => {
    expect(renderText(pressKeys(hour, '['))).toMatch(/PAST +loading$/m);
  });

  it('replaces the table and the verdict, and never looks like the present', () => {
    const down = createClusterWith(({ checks }) => ({ checks: checks.map((own) => ({ ...own, verdict: 'down' })) }));
    const cluster = { ...down, findings: [{ severity: 'failing', text: 'all are down' }] };
    const store = createStore(hour, { past: { at: EVENTS[6].at, cluster } });
    store.press(['['], 10);
    expect(renderText(store.model(), 80)).toMatch(
      /lb1 ○ past[\s\S]*PAST +was FAILING: +all are down[\s\S]*web1 .*✗ down/,
    );
    store.press(['escape'], 10);
    expect(renderText(store.model(), 80)).toMatch(/HEALTHY[\s\S]*web1 .*● up/);
  });
});

it('lists what both directors report as one event', () => {
  expect(renderText(pressKeys(hour, '6'), 120).match(/lb1,lb2 .*(?:refused|web1 is drained)$/gm)).toHaveLength(2);
});

it('shows the load of each director at 80×24, and does not show a missing figure as 0', () => {
  const text = renderUnwrapped(pressKeys(hour, 'c'), 80, 24);
  expect(text).toMatch(/lb1 30% ▲ 97% ▲ 40 2\.0k, 25% ▲ 256, 100% lb2 \? \? \? \? \? /);
  expect(text).toContain('lb1 drops 40 packets per second because its conntrack table is full. Raise net.netfilter');
});

it.each([
  ['left', /too old for the last hour/],
  ['c', /lb1: lvs-agent \S+ reports no load; run lvsctl apply/],
])('says what an older agent lacks after the key %s', (key, text) => {
  expect(
    renderUnwrapped(
      pressKeys(
        createClusterWith(() => ({})),
        key,
      ),
      80,
      24,
    ),
  ).toMatch(text);
});
