/** Plays slow starts against the reference implementation of wlc, with the delays of the kernel and the agent. */
import { expect, it } from 'vitest';
import { RampPacer } from '../../../src/agent/table/ramp-pacer.ts';
import { buildDesiredTable, DEFAULT_POLICY } from '../../../src/model/table/desired-table.ts';
import { wlc } from '../../reference-schedulers/least-connection.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const { config } = storedConfig(
  webTopology({ ports: [80, 80, 80], scheduler: 'wlc', service: '    slow_start: 30s' }).replace(
    /weight: \d/g,
    'weight: 1',
  ),
);
const [STEP_MS, ENTRY_MS, STATISTICS_MS] = [500, 120_000, 2_000];

/** web1 returns at second 0. An operator's weight begins 5 s later. */
function buildDesired(nowMs, { awayS, overrides = [] }) {
  const isAway = nowMs < 0 && nowMs >= -awayS * 1_000;
  return buildDesiredTable(config, {
    getHealth: (_service, name) => ({ verdict: name === 'web1' && isAway ? 'down' : 'up' }),
    policy: () => ({ ...DEFAULT_POLICY, servedMs: (name) => (name === 'web1' && nowMs >= 0 ? nowMs : Infinity) }),
    overrides: nowMs >= 5_000 ? overrides : [],
    wallMs: 0,
  });
}

/** Installs the table, and returns it as the agent reads it. */
function install(servers, [{ service, destinations }], nowMs) {
  const entries = servers.map((server, index) => {
    while (server.opened[server.expired] <= nowMs - ENTRY_MS) server.expired++;
    if (nowMs % STATISTICS_MS === 0) server.counted = server.opened.length;
    const [destination, inactive] = [destinations[index], server.opened.length - server.expired];
    Object.assign(server, { weight: destination.weight, inactive });
    return { destination, active: 0, inactive, stats: { connections: server.counted } };
  });
  const connections = servers.reduce((sum, { counted }) => sum + counted, 0);
  return [{ service, destinations: entries, stats: { connections } }];
}

/** Returns web1's part of a full share in each period of 10 s, and its last weight. */
function play({ perSecond, busyS, seconds = 200, ...story }) {
  const pacer = new RampPacer();
  const servers = Array.from({ length: 3 }, () => ({ active: 0, opened: [], expired: 0, counted: 0 }));
  const got = Array(seconds / 10).fill(0);
  let kernel = [];
  for (let nowMs = -busyS * 1_000; nowMs < seconds * 1_000; nowMs += STEP_MS) {
    kernel = install(servers, pacer.pace(buildDesired(nowMs, story), kernel, nowMs), nowMs);
    for (let count = 0; count < (perSecond * STEP_MS) / 1_000; count++) {
      const { chosen } = wlc.choose(undefined, servers);
      servers[chosen].opened.push(nowMs);
      servers[chosen].inactive++;
      if (chosen === 0 && nowMs >= 0) got[Math.floor(nowMs / 10_000)]++;
    }
  }
  return { shares: got.map((count) => count / ((10 * perSecond) / 3)), weight: servers[0].weight };
}

it.each([
  { perSecond: 20, busyS: 200, awayS: 200 },
  { perSecond: 400, busyS: 200, awayS: 200 },
  { perSecond: 20, busyS: 200, awayS: 20 },
  { perSecond: 400, busyS: 200, awayS: 60 },
  { perSecond: 20, busyS: 20, awayS: 20 },
])('gives a rising share of short connections, and never much more than a full one, with %j', (traffic) => {
  const { shares, weight } = play(traffic);
  const [first, second, third, ...later] = shares;
  const text = shares.map((share) => share.toFixed(2)).join(' ');
  expect([first < 0.35, first < second, second < third, third < 1], text).toEqual([true, true, true, true]);
  expect([Math.min(...later) > 0.7, Math.max(...later) < 1.35, weight], text).toEqual([true, true, 1_000]);
});

it('follows the time alone without traffic', () => {
  expect(play({ perSecond: 0, busyS: 1, awayS: 1, seconds: 20 }).weight).toBe(650);
});

it('leaves a weight alone that an operator has set', () => {
  const overrides = [{ realserver: 'web1', service: null, weight: 1, until: null }];
  expect(play({ perSecond: 20, busyS: 60, awayS: 60, seconds: 10, overrides }).weight).toBe(1_000);
});
