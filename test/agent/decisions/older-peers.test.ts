/** Tests the rules beside a release before 0.19.0, whose messages have no standings. The simulation has none. */
import { expect, it } from 'vitest';
import { decideRivals } from '../../../src/agent/decisions/rivals.ts';
import { decideRoles } from '../../../src/agent/decisions/roles.ts';
import { IsolationTracker } from '../../../src/agent/failover/isolation-tracker.ts';
import { GOOD_STANDING } from '../../../src/agent/wire/standings.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { createView, FREE, NO_QUORUM } from '../view-fixture.ts';

const VIP = '10.77.1.100';
const stored = storedConfig(webTopology({ ports: [1, 2] }));

/** Returns the view of the MASTER lb1 in each of 30 seconds. */
function listViews(message, { checks, own = stored } = {}) {
  return Array.from({ length: 30 }, (_, second) => {
    const nowMs = second * 1_000;
    const lastMessage = { generation: 1, hash: 'hash-1', masters: [], degradedVips: [], atMs: nowMs, ...message };
    const instances = [instanceReport({ name: 'public', state: 'MASTER', since: 0 })];
    const peers = { all: [{ director: 'lb2', lastMessage }], startedMs: 0 };
    return createView({ nowMs, stored: own, checks, peers, vrrp: { instances } });
  });
}

function sendsMessage(views, decide, acts = ({ messages }) => messages.length > 0) {
  let decision: object | undefined;
  return views.some((view) => {
    decision = decide(view, decision);
    return acts(decision);
  });
}

it.each([
  [true, {}],
  [false, { degradedVips: [VIP] }],
  [false, { degradedVips: null }],
  [false, { generation: 2 }],
  [false, { hash: 'another' }],
  [false, { atMs: -3_000 }],
])('hands over (%s) to a peer that sends %j', (expected, message) => {
  const views = listViews(message, { checks: { getRating: () => NO_QUORUM } });
  const yields = ({ roles }) => roles.get(VIP).action === 'yield';
  expect(sendsMessage(views, (view, before) => decideRoles(view, FREE, before), yields)).toBe(expected);
});

it.each([
  [true, { isUnproven: true }, []],
  [false, { isUnproven: true }, [VIP]],
  [false, {}, []],
])('concedes (%s) with %j to a second MASTER whose degraded VIPs are %j', (expected, own, degradedVips) => {
  const decide = (view, before) => decideRivals(view, () => ({ ...GOOD_STANDING, ...own }), before);
  expect(sendsMessage(listViews({ masters: [VIP], degradedVips }), decide)).toBe(expected);
});

it.each([
  [true, 'a new release', { standings: [] }, ''],
  [false, 'an older release', {}, ''],
  [false, 'keepalived', { standings: [] }, ', peers: [10.77.1.13]'],
])('lowers the priority of a MASTER without clients (%s) beside %s', (expected, _peer, message, instance) => {
  const own = storedConfig(webTopology({ ports: [1], instance }));
  const isolation = new IsolationTracker();
  const links = { hasNeighbours: () => true, clientTraffic: { retain() {} } };
  for (const view of listViews({ ...message, atMs: 0 }, { own })) isolation.update(view, links);
  expect(isolation.doubts.get('public')?.isQuiet ?? false).toBe(expected);
});
