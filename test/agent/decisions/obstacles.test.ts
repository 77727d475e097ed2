import { describe, expect, it } from 'vitest';
import { isReady } from '../../../src/agent/decisions/holds.ts';
import { listInstanceServices, listObstacles } from '../../../src/agent/decisions/obstacles.ts';
import { decideRoles } from '../../../src/agent/decisions/roles.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { createView, FREE, NO_QUORUM, POOR, WELL } from '../view-fixture.ts';

const stored = storedConfig(`
cluster: test
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }
realservers:
  web1: { rip: 10.77.1.21 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], extra_vips: [10.77.1.101], prefer: [lb1, lb2] }
  other: { vrid: 52, vips: [10.77.1.102, 10.77.1.103], prefer: [lb1, lb2] }
  idle: { vrid: 53, vips: [10.77.1.104], prefer: [lb1, lb2] }
services:
  web: { listen: ['10.77.1.100:80', '10.77.1.101:80'], mode: dr, scheduler: wrr, realservers: [web1] }
  both: { listen: ['10.77.1.101:81', '10.77.1.103:81'], mode: dr, scheduler: wrr, realservers: [web1] }
`);

describe('the services of an instance', () => {
  const served = stored.config.instances.map(({ name }) => [name, listInstanceServices(createView({ stored }), name)]);

  it('maps each instance to the services on its VIPs', () => {
    expect(Object.fromEntries(served)).toEqual({ public: ['web', 'both'], other: ['both'], idle: [] });
  });

  it.each<[string, string[], string[]]>([
    ['lists no VIP if all services are healthy', ['web', 'both'], []],
    ['lists the instance of an unhealthy service', ['both'], ['10.77.1.100']],
    ['lists both instances if a shared service is unhealthy', ['web'], ['10.77.1.100', '10.77.1.102']],
  ])('%s', (_what, well, expected) => {
    const checks = { getRating: (service) => (well.includes(service) ? WELL : POOR) };
    const { roles } = decideRoles(createView({ stored, checks }), FREE);
    expect([...roles].flatMap(([vip, { isDegraded }]) => (isDegraded ? vip : []))).toEqual(expected);
  });
});

const REMOVER = { director: 'lb2', lastMessage: { generation: 2, isRecipientRemoved: true } };

it.each([
  ['', {}],
  ['table-incomplete', { table: { reconciledMs: null } }],
  ['table-incomplete', { table: { hasMarks: false } }],
  ['table-errors', { table: { errorsSinceMs: -9_999 } }],
  ['table-errors, table-failed', { table: { errorsSinceMs: -10_000 } }],
  ['blocks-pending', { blocks: { isPending: true } }],
  ['stalled', { table: { reconciledMs: -30_000 } }],
  ['stalled', { checks: { overdueMs: 30_000 } }],
  ['no-results, all-checks-fail', { checks: { awaitsFirstResults: true, failsAll: true } }],
  ['drains-unknown', { peers: { all: [{ lastMessage: null }] } }],
  ['', { peers: { all: [{ lastMessage: null }, { lastMessage: {} }] } }],
  ['outdated generation 2, removed lb2', { peers: { all: [REMOVER], outdated: { reason: 'generation 2' } } }],
  ['resyncing', { resync: { isUnderWay: true } }],
  ['no-sync-daemon', { table: { hearsSync: false } }],
  ['', { checks: { getRating: (name) => (name === 'web' ? NO_QUORUM : WELL) } }],
  ['degraded both, fail-open both', { checks: { getRating: () => ({ ...POOR, isFailOpen: true }) } }],
  ['degraded both, no-quorum both, no-realservers both', { checks: { getRating: () => NO_QUORUM } }],
  ['degraded both, unconfirmed both', { checks: { getRating: () => ({ ...POOR, quorum: 'unconfirmed' }) } }],
])('finds the obstacles "%s" in %j', (expected, changes) => {
  const view = createView({ stored, ...changes });
  const obstacles = listObstacles(view, listInstanceServices(view, 'other'));
  expect(obstacles.map((obstacle) => Object.values(obstacle).join(' ')).join(', ')).toBe(expected);
});

it.each([
  [true, {}],
  [false, { nowMs: 9_999, checks: { awaitsFirstResults: true } }],
  [true, { nowMs: 10_000, checks: { awaitsFirstResults: true } }],
  [false, { nowMs: 600_000, table: { programmedSinceMs: null } }],
  [false, { nowMs: 600_000, blocks: { isPending: true } }],
])('is ready (%s) with %j', (expected, changes) => {
  expect(isReady(createView({ stored, ...changes }))).toBe(expected);
});
