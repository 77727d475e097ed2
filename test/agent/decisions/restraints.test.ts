/** Tests when the supervisor restrains a VRRP instance. */

import { describe, expect, it } from 'vitest';
import { decideRoles } from '../../../src/agent/decisions/roles.ts';
import { IsolationTracker } from '../../../src/agent/failover/isolation-tracker.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { createLiveView, FREE } from '../view-fixture.ts';

const VIP = '10.77.1.100';

function createDirector({ instance = '', self = 'lb1', change = (text) => text, ...initial } = {}) {
  const world = { nowMs: 0, report: {}, peerMasters: null, packets: 0, hasNeighbours: false, ...initial };
  const stored = storedConfig(change(webTopology({ ports: [80], instance })), { self });
  const isolation = new IsolationTracker();
  const view = createLiveView(() => ({
    nowMs: world.nowMs,
    stored,
    vrrp: {
      instances: ['public', 'inside'].map((name) => instanceReport({ name, ...world.report })),
      unproven: isolation.unproven,
      ...(world.peers && { doubts: isolation.doubts }),
    },
    peers: world.peers ?? {
      all: [{ lastMessage: world.peerMasters && { atMs: world.nowMs, masters: world.peerMasters } }],
    },
    table: { entries: [{ service: { id: { kind: 'address', address: VIP } }, stats: { inPackets: world.packets } }] },
    resync: { isUnderWay: world.isResyncing },
  }));
  let decision = decideRoles(view, FREE);
  const counted = {};
  const sample = (device) => {
    const [before, now] = [counted[device], world.frames?.[device]];
    counted[device] = now;
    return now === undefined ? null : { sources: new Set(now > before ? ['10.77.1.9'] : []), destinations: new Set() };
  };
  const update = () => {
    isolation.update(view, {
      hasNeighbours: () => world.hasNeighbours,
      clientTraffic: { sample, retain() {} },
      findLocalInterfaces: () => new Map([[VIP, world.vipInterface ?? 'eth1']]),
    });
    decision = decideRoles(view, FREE, decision);
  };
  /** Changes the world, and returns the restraints after some seconds. */
  return (seconds, changes = {}) => {
    Object.assign(world, changes);
    update();
    for (let second = 0; second < seconds; second++) {
      world.nowMs += 1_000;
      update();
    }
    return [...decision.roles.values()].flatMap(({ group, restraint }) =>
      group.members.flatMap(({ name }) => Object.keys(restraint).map((key) => `${name} ${key}`)),
    );
  };
}

const MASTER = { report: { state: 'MASTER' } };
const UNPROVEN = ['public isUnproven'];

describe('an instance is unproven', () => {
  it('until it has had clients for three intervals, whatever its neighbours', () => {
    const run = createDirector({ hasNeighbours: true, packets: 50 });
    expect(run(4)).toEqual(UNPROVEN);
    expect(run(600, MASTER)).toEqual(UNPROVEN);
    expect(run(2, { packets: 51 })).toEqual(UNPROVEN);
    expect(run(1)).toEqual([]);
    expect(run(5, { peerMasters: [VIP] })).toEqual([]);
    expect(run(0, { report: { state: 'BACKUP' } })).toEqual(UNPROVEN);
  });

  it('while its peer is MASTER, but not if its peer is in contact and is not', () => {
    const run = createDirector({ peerMasters: [VIP] });
    expect(run(10, MASTER)).toEqual(UNPROVEN);
    expect(run(0, { peerMasters: [] })).toEqual([]);
  });

  it('never on a MASTER that had clients before the agent restarted', () => {
    expect(createDirector({ ...MASTER, packets: 50 })(0)).toEqual([]);
  });

  it.each([
    ['has an unmanaged peer', { instance: ', peers: [10.77.1.13]' }],
    ['has no services', { change: (text) => text.slice(0, text.indexOf('services:')) }],
  ])('only until its link has neighbours if it %s', (_name, options) => {
    const run = createDirector(options);
    expect(run(60, MASTER)).toEqual(UNPROVEN);
    expect(run(3, { hasNeighbours: true })).toEqual([]);
  });

  it('never if it preempts and has an unmanaged peer, which would take the role for a moment', () => {
    expect(createDirector({ instance: ', peers: [10.77.1.13], preempt: true' })(10, MASTER)).toEqual([]);
  });

  it('together with its sync group', () => {
    const group =
      '  inside: { vrid: 52, vips: [10.77.1.2], prefer: [lb1, lb2] }\nsync_groups: { both: [public, inside] }\n';
    const run = createDirector({
      change: (text) => text.replace('check_defaults', `${group}$&`),
      hasNeighbours: true,
    });
    expect(run(60, MASTER)).toEqual([...UNPROVEN, 'inside isUnproven']);
    expect(run(3, { packets: 1 })).toEqual([]);
  });
});

describe('a MASTER without services that hears no peer', () => {
  const QUIET = ['public isQuiet'];
  const silentPeer = (lastMessage) => ({ startedMs: -60_000, all: [{ lastMessage }] });
  const create = (world) =>
    createDirector({
      ...MASTER,
      hasNeighbours: true,
      change: (text) => text.slice(0, text.indexOf('services:')),
      peers: silentPeer({ atMs: -3_000, masters: [], standings: [] }),
      ...world,
    });

  it('is quiet while its interface receives nothing, and until the next election is over', () => {
    const run = create({ frames: { eth1: 7 } });
    expect([run(1), run(1), run(3, { frames: { eth1: 8 } }), run(1)]).toEqual([[], QUIET, QUIET, []]);
  });

  it('allows a long pause on the interface of the VIP, and ignores a silent link for advertisements', () => {
    const run = create({ vipInterface: 'eth5', frames: { eth1: 7, eth5: 0 } });
    expect([run(1), run(9, { frames: { eth1: 7, eth5: 1 } }), run(1)]).toEqual([[], [], QUIET]);
  });

  it.each([
    { frames: {} },
    { vipInterface: 'lo', frames: { lo: 0 } },
    { frames: { eth1: 0 }, peers: silentPeer(null) },
  ])('keeps its priority with %j', (world) => {
    expect(create(world)(60)).toEqual([]);
  });
});

describe('preemption', () => {
  const options = { instance: ', preempt: true', peerMasters: [] };
  const WAITS = 'public isNonPreempting';

  it('waits for the resync, unless only a failure of the MASTER can cause it', () => {
    const run = createDirector(options);
    expect(run(60, { isResyncing: true })).toEqual([WAITS]);
    expect(run(0, { isResyncing: false })).toEqual([]);
    expect(createDirector({ ...options, self: 'lb2' })(0, { isResyncing: true })).toEqual([]);
  });

  it('waits 3 s for the agent of a MASTER that has just appeared, but not without connection sync', () => {
    const run = createDirector({ ...options, peerMasters: null, isResyncing: false });
    expect(run(60, MASTER)).toContain(WAITS);
    expect(run(2, { report: { since: 5, lastAdvert: { at: 6 } } })).toContain(WAITS);
    expect(run(1)).not.toContain(WAITS);
    expect(createDirector({ ...options, peerMasters: null })(0)).not.toContain(WAITS);
  });
});
