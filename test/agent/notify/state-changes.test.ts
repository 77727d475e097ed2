import { beforeEach, describe, expect, it } from 'vitest';
import { listVrrpSubjects } from '../../../src/agent/notify/instances-and-sync-groups.ts';
import { type StateChange, StateChangeTracker } from '../../../src/agent/notify/state-changes.ts';
import type { InstanceReport } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import type { Config } from '../../../src/model/config/config.ts';
import { instanceState } from '../../controller/host/facts/agent-state-fixture.ts';
import { configuration, instance } from '../vrrp/protocol/config-fixtures.ts';

const inside = instance({ name: 'inside' });
const both = { name: 'both', members: ['public', 'inside'], notify: inside.notify, alert: true };
const CONFIG = configuration([instance(), inside], { syncGroups: [both] });

let seen: StateChange[];
let tracker: StateChangeTracker;
const configure = (config: Config) => tracker.configure(listVrrpSubjects(config, 'a'), 99);
beforeEach(() => {
  seen = [];
  tracker = new StateChangeTracker((change) => seen.push(change));
  configure(CONFIG);
});

/** Returns the recorded changes in short form and clears the list. */
function takeChanges(): string[] {
  return seen.splice(0).map(({ subject: { type, name }, to, seen: how }) => `${type} ${name} ${to} ${how}`);
}
const sendTransition = (name: string, from: string, to: string) =>
  tracker.onTransition({ type: 'transition', instance: name, from, to, cause: 'because', at: 7, priority: 110 });
const report = (name: string, state: InstanceReport['state']): InstanceReport =>
  instanceState({ name, state }) as InstanceReport;

it('reports no change for a renamed instance and sync group, and follows them under their new names', () => {
  for (const name of ['public', 'inside']) sendTransition(name, 'BACKUP', 'MASTER');
  takeChanges();
  const group = { ...both, name: 'pair', members: ['front', 'inside'] };
  configure(configuration([instance({ name: 'front' }), inside], { syncGroups: [group] }));
  sendTransition('inside', 'MASTER', 'BACKUP');
  expect(takeChanges()).toEqual(['INSTANCE inside BACKUP transition', 'GROUP pair BACKUP transition']);
});

describe('state changes', () => {
  it('of a sync group follow its members and never show a false intermediate state', () => {
    sendTransition('public', 'INIT', 'BACKUP');
    expect(takeChanges()).toEqual(['INSTANCE public BACKUP transition']);
    sendTransition('inside', 'INIT', 'BACKUP');
    sendTransition('public', 'BACKUP', 'MASTER');
    sendTransition('inside', 'BACKUP', 'MASTER');
    sendTransition('public', 'MASTER', 'INIT');
    sendTransition('inside', 'MASTER', 'INIT');
    expect(takeChanges()).toEqual([
      'INSTANCE inside BACKUP transition',
      'GROUP both BACKUP transition',
      'INSTANCE public MASTER transition',
      'GROUP both BACKUP transition',
      'INSTANCE inside MASTER transition',
      'GROUP both MASTER transition',
      'INSTANCE public STOP transition',
      'GROUP both STOP transition',
      'INSTANCE inside STOP transition',
      'GROUP both STOP transition',
    ]);
    expect(tracker.areStopped).toBe(true);
  });

  it('include cause, time and priority, which is 0 for a sync group', () => {
    tracker.onConnected([report('public', 'MASTER'), report('inside', 'MASTER')], 1);
    seen = [];
    sendTransition('public', 'MASTER', 'BACKUP');
    expect(seen).toMatchObject([
      { cause: 'because', at: 7, priority: 110 },
      { cause: 'public: because', at: 7, priority: 0 },
    ]);
  });

  it('skip transient and unknown states', () => {
    tracker.onConnected([report('public', 'MASTER'), report('inside', 'MASTER')], 1);
    takeChanges();
    sendTransition('public', 'MASTER', 'LAME_DUCK');
    expect(takeChanges()).toEqual([]);
    sendTransition('public', 'LAME_DUCK', 'BACKUP');
    expect(takeChanges()).toEqual(['INSTANCE public BACKUP transition', 'GROUP both BACKUP transition']);
  });

  it('that were missed are derived from the first report, where a missing instance counts as stopped', () => {
    tracker.onConnected([report('public', 'MASTER')], 1);
    expect(takeChanges()).toEqual([
      'INSTANCE public MASTER found',
      'GROUP both STOP found',
      'INSTANCE inside STOP found',
      'GROUP both STOP found',
    ]);
  });

  it('end with STOP once the VRRP process has stopped a removed instance', () => {
    tracker.onConnected([report('public', 'MASTER'), report('inside', 'MASTER')], 1);
    takeChanges();
    configure(configuration([inside]));
    expect(takeChanges()).toEqual(['GROUP both STOP transition']);
    sendTransition('public', 'MASTER', 'INIT');
    sendTransition('public', 'INIT', 'BACKUP');
    expect(takeChanges()).toEqual(['INSTANCE public STOP transition']);
    configure(configuration([]));
    tracker.onConnected([], 1);
    expect(takeChanges()).toEqual(['INSTANCE inside STOP found']);
    tracker.onConnected([], 1);
    expect(takeChanges()).toEqual([]);
  });

  it('continue if a removed instance is added back before it has stopped', () => {
    tracker.onConnected([report('public', 'MASTER'), report('inside', 'MASTER')], 1);
    configure(configuration([inside]));
    configure(CONFIG);
    takeChanges();
    sendTransition('public', 'MASTER', 'BACKUP');
    expect(takeChanges()).toEqual(['INSTANCE public BACKUP transition', 'GROUP both BACKUP transition']);
  });
});
