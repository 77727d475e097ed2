/** Tests how tracker states determine priority, faults and the start gate, and how they are merged. */
import { describe, expect, it } from 'vitest';
import {
  evaluateTrackers,
  getAddressLossDeadlineMs,
  listTrackerStatuses,
  mergeTrackerStates,
  updateInterfaceFacts,
} from '../../../../src/agent/vrrp/protocol/evaluate-trackers.ts';
import type { InstanceSetup, Tracker } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import { resolveSetups } from '../../../../src/agent/vrrp/protocol/resolve-setups.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from '../../../../src/agent/vrrp/protocol/timer-intervals.ts';
import type { TrackedState, TrackerState } from '../../../../src/agent/vrrp/protocol/tracked-state.ts';
import { address, configuration, instance } from './config-fixtures.ts';

const [base] = resolveSetups(configuration([instance()]), 'a', []).instances;
const NOTHING: InstanceSetup['track'] = { interfaces: [], scripts: [], services: [], files: [] };
const LATE = FIRST_RESULTS_TIMEOUT_MS + 1;

const tracking = (track: Partial<InstanceSetup['track']>): InstanceSetup => ({
  ...base!,
  track: { ...NOTHING, ...track },
});
const tracker = (name: string, weight: number, more: Partial<Tracker> = {}): Tracker => ({
  name,
  weight,
  reverse: false,
  ...more,
});
const trackedState = (more: Partial<TrackedState> = {}): TrackedState => ({
  interfaces: {
    eth1: { upSinceMs: 0, addresses: [address('10.9.0.1')] },
    eth0: { upSinceMs: 0, addresses: [] },
    eth2: { upSinceMs: null, addresses: [] },
  },
  scripts: {},
  services: {},
  files: {},
  ready: true,
  startedAtMs: 0,
  ...more,
});

describe('a tracker', () => {
  it.each<[string, Partial<InstanceSetup['track']>, Partial<TrackedState>, number, readonly string[]]>([
    ['interface with a weight, up', { interfaces: [tracker('eth0', -20)] }, {}, 110, []],
    ['interface with a weight, down', { interfaces: [tracker('eth2', -20)] }, {}, 90, []],
    ['interface with a positive weight, up', { interfaces: [tracker('eth0', 20)] }, {}, 130, []],
    ['interface of weight 0, down', { interfaces: [tracker('eth2', 0)] }, {}, 110, ['tracked interface eth2 is down']],
    ['interface that is not there', { interfaces: [tracker('eth9', 0)] }, {}, 110, ['tracked interface eth9 is down']],
    ['script with a weight, failing', { scripts: [tracker('x', -20)] }, { scripts: { x: 'down' } }, 90, []],
    ['script with a weight, not known', { scripts: [tracker('x', -20)] }, {}, 110, []],
    [
      'script that starts down, not known',
      { scripts: [tracker('x', 0, { start: 'down' })] },
      {},
      110,
      ['tracked script x is down'],
    ],
    [
      'script that starts down, passing',
      { scripts: [tracker('x', 0, { start: 'down' })] },
      { scripts: { x: 'up' } },
      110,
      [],
    ],
    [
      'reversed script of weight 0, passing',
      { scripts: [tracker('x', 0, { reverse: true })] },
      { scripts: { x: 'up' } },
      110,
      ['tracked script x is up'],
    ],
    [
      'reversed script with a weight, failing',
      { scripts: [tracker('x', -20, { reverse: true })] },
      { scripts: { x: 'down' } },
      110,
      [],
    ],
    ['service with a weight, down', { services: [tracker('http', -50)] }, { services: { http: 'down' } }, 60, []],
    [
      'service of weight 0, down',
      { services: [tracker('http', 0)] },
      { services: { http: 'down' } },
      110,
      ['tracked service http is down'],
    ],
    ['file with a weight that exists', { files: [tracker('/run/x', -60)] }, { files: { '/run/x': 'down' } }, 50, []],
    [
      'file with a weight that does not exist',
      { files: [tracker('/run/x', -60)] },
      { files: { '/run/x': 'up' } },
      110,
      [],
    ],
    [
      'file of weight 0 that exists',
      { files: [tracker('/run/x', 0)] },
      { files: { '/run/x': 'down' } },
      110,
      ['tracked file /run/x exists'],
    ],
    [
      'several weights are summed',
      { scripts: [tracker('x', -20)], files: [tracker('/run/x', -60)], services: [tracker('http', 30)] },
      { scripts: { x: 'down' }, files: { '/run/x': 'down' }, services: { http: 'up' } },
      60,
      [],
    ],
  ])('%s', (_name, track, more, priority, faults) => {
    expect(evaluateTrackers(tracking(track), trackedState(more), LATE)).toEqual({
      priority,
      faults,
      waitingFor: null,
      opensAtMs: null,
    });
  });

  it('is listed with its reported and its effective state', () => {
    const setup = tracking({
      interfaces: [tracker('eth2', -20)],
      scripts: [tracker('x', 0, { reverse: true })],
      services: [tracker('http', -50)],
      files: [tracker('/run/x', -60)],
    });
    const seen = listTrackerStatuses(setup, trackedState({ scripts: { x: 'up' }, files: { '/run/x': 'up' } }));
    expect(seen.map(({ kind, name, state, isDown }) => `${kind} ${name} ${state} ${isDown}`)).toEqual([
      'interface eth2 down true',
      'script x up true',
      'service http unknown false',
      'file /run/x up false',
    ]);
  });
});

describe('the source address', () => {
  const OWN = address('10.9.0.1');
  const [has, lacks] = [[OWN], []].map((addresses) => ({ eth1: { up: true, addresses } }));
  const faultsAt = (interfaces: TrackedState['interfaces'], nowMs: number, advertIntervalMs = 1_000) =>
    evaluateTrackers({ ...tracking({}), advertIntervalMs }, trackedState({ interfaces }), nowMs).faults;
  const LOST = [`address ${OWN} is not on interface eth1`];

  it('may be missing for 200 ms or two intervals, whichever is shorter', () => {
    const lost = updateInterfaceFacts(updateInterfaceFacts({}, has!, 0), lacks!, 1_000);
    expect([faultsAt(lost, 1_000), faultsAt(lost, 1_199), faultsAt(lost, 1_200)]).toEqual([[], [], LOST]);
    expect([faultsAt(lost, 1_019, 10), faultsAt(lost, 1_020, 10)]).toEqual([[], LOST]);
    const setup = tracking({});
    expect(getAddressLossDeadlineMs(setup, trackedState({ interfaces: lost }), 1_199)).toBe(1_200);
    expect(getAddressLossDeadlineMs(setup, trackedState({ interfaces: lost }), 1_200)).toBeNull();
  });

  it('is timed from the moment it was lost, regardless of later interface reads', () => {
    const again = updateInterfaceFacts(
      updateInterfaceFacts(updateInterfaceFacts({}, has!, 0), lacks!, 1_000),
      lacks!,
      1_150,
    );
    expect(faultsAt(again, 1_200)).toEqual(LOST);
    expect(updateInterfaceFacts(again, lacks!, 1_200)).toEqual({ eth1: { upSinceMs: 0, addresses: [] } });
    expect(updateInterfaceFacts(again, has!, 1_160)).toEqual({ eth1: { upSinceMs: 0, addresses: [OWN] } });
  });

  it('causes a fault immediately if it has been missing since the link came up', () => {
    expect(faultsAt(updateInterfaceFacts({}, lacks!, 1_000), 1_000)).toEqual(LOST);
    const down = updateInterfaceFacts({}, { eth1: { up: false, addresses: [OWN] } }, 0);
    expect(faultsAt(updateInterfaceFacts(down, lacks!, 1_000), 1_000)).toEqual(LOST);
  });
});

describe('an interface that carries only VIPs', () => {
  const withVipOn = (name: string, track: Partial<InstanceSetup['track']> = {}): readonly string[] => {
    const setup = tracking(track);
    const addresses = setup.addresses.map((item) => ({ ...item, interface: name }));
    return evaluateTrackers({ ...setup, addresses }, trackedState(), LATE).faults;
  };

  it('causes a fault when it is down or missing, unless it is tracked explicitly', () => {
    const isDown = (name: string) => [`VIP interface ${name} is down`];
    expect([withVipOn('eth0'), withVipOn('eth2'), withVipOn('eth9')]).toEqual([[], isDown('eth2'), isDown('eth9')]);
    expect([withVipOn('eth1'), withVipOn('lo')]).toEqual([[], []]);
    expect(withVipOn('eth2', { interfaces: [tracker('eth2', -20)] })).toEqual([]);
  });
});

describe('the start gate', () => {
  it.each<[string, Partial<InstanceSetup['track']>, Partial<TrackedState>, string | null]>([
    ['waits for a script of weight 0', { scripts: [tracker('x', 0)] }, {}, 'the first result of script x'],
    ['waits for a script with a weight', { scripts: [tracker('x', -5)] }, {}, 'the first result of script x'],
    ['waits for a file', { files: [tracker('/run/x', 0)] }, {}, 'the first result of file /run/x'],
    ['opens when the result arrives', { files: [tracker('/run/x', 0)] }, { files: { '/run/x': 'up' } }, null],
    ['does not wait for a script that has a start state', { scripts: [tracker('x', 0, { start: 'up' })] }, {}, null],
    ['does not wait for a tracked service', { services: [tracker('http', 0)] }, {}, null],
  ])('%s', (_name, track, more, waitingFor) => {
    const setup = tracking(track);
    const opensAtMs = waitingFor === null ? null : FIRST_RESULTS_TIMEOUT_MS;
    expect(evaluateTrackers(setup, trackedState(more), 5)).toMatchObject({ waitingFor, opensAtMs });
    expect(evaluateTrackers(setup, trackedState(more), LATE)).toMatchObject({ waitingFor: null, opensAtMs: null });
  });

  it('waits longer for a script with a long time limit', () => {
    const setup = tracking({ scripts: [tracker('x', 0, { firstResultMs: 17_000 })] });
    expect(evaluateTrackers(setup, trackedState({}), 16_999)).toMatchObject({ opensAtMs: 17_000 });
    expect(evaluateTrackers(setup, trackedState({}), 17_000)).toMatchObject({ waitingFor: null });
  });
});

describe('mergeTrackerStates', () => {
  it.each<[TrackerState | undefined, TrackerState, TrackerState]>([
    ['down', 'unknown', 'down'],
    ['up', 'unknown', 'up'],
    ['down', 'up', 'up'],
    [undefined, 'unknown', 'unknown'],
    ['unknown', 'down', 'down'],
  ])('%s, then %s: %s', (before, after, expected) => {
    expect(mergeTrackerStates(before === undefined ? {} : { x: before }, { x: after })).toEqual({ x: expected });
  });

  it('drops the state of a removed tracker', () => {
    expect(mergeTrackerStates({ x: 'down' }, {})).toEqual({});
  });
});
