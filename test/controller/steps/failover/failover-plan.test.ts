import { describe, expect, it } from 'vitest';
import {
  FailoverRefusedError,
  type FailoverRequest,
  planFailover,
} from '../../../../src/controller/steps/failover/failover-plan.ts';
import type { AgentState, InstanceState } from '../../../../src/model/status/agent-state.ts';
import type { DirectorView } from '../../../../src/model/status/director-view.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';

/** lb1 is preferred for `public` and the sync group, lb2 for `second`. lb3 runs only `public`. */
const { config } = storedConfig(`
cluster: test
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }
  lb3: { dip: { eth1: 10.77.1.13, eth2: 10.77.2.13 } }
realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.2.22, gateway: 10.77.2.1 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2, lb3] }
  second: { vrid: 52, vips: [10.77.1.101], prefer: [lb2, lb1] }
  outside: { vrid: 53, vips: [10.77.1.102], prefer: [lb1, lb2] }
  inside: { vrid: 54, interface: eth2, vips: [10.77.2.1], prefer: [lb1, lb2] }
sync_groups: { nat: [outside, inside] }
services:
  web: { listen: ['10.77.1.100:80', '10.77.1.100:53/udp', '10.77.1.101:80'], mode: dr, scheduler: rr, realservers: [web1], checks: [{ tcp: 80 }] }
  translated: { listen: '10.77.1.102:80', mode: nat, scheduler: rr, realservers: [web2] }
`);

const NAMES = ['public', 'second', 'outside', 'inside'] as const;
type Roles = Partial<Record<(typeof NAMES)[number], Partial<InstanceState>>>;
const MASTER = { state: 'MASTER' } as const;
const AT_LB1: Roles = { public: MASTER, second: MASTER, outside: MASTER, inside: MASTER };

function view(director: string, roles: Roles, priority: number, more: Partial<AgentState> = {}): DirectorView {
  const names = director === 'lb3' ? (['public'] as const) : NAMES;
  const instances = names.map((name) => instanceState({ name, state: 'BACKUP', priority, ...roles[name] }));
  const state = agentState({ director, vrrp: { ...agentState().vrrp, instances }, ...more });
  return { director, state, silence: null };
}

const views = (item: Roles = AT_LB1, two: Roles = {}, three: Roles = {}): DirectorView[] => [
  view('lb1', item, 110),
  view('lb2', two, 100),
  view('lb3', three, 90),
];
const plan = (request: Partial<FailoverRequest>, found = views()) =>
  planFailover(config, found, { instance: null, to: null, back: false, ...request });
const moves = (request: Partial<FailoverRequest>, found?: DirectorView[]): string[] =>
  plan(request, found).moves.map(({ instances, from, to }) => `${instances.join('+')} ${from}→${to}`);

function getRefusal(request: Partial<FailoverRequest>, found?: DirectorView[]): [string, readonly string[], boolean] {
  try {
    plan(request, found);
  } catch (error) {
    if (error instanceof FailoverRefusedError) return [error.message, error.hints, error.isUsage];
    throw error;
  }
  throw new Error('expected the failover to be refused');
}

describe('planned moves', () => {
  it('move the named instance to the BACKUP with the highest priority', () => {
    expect(moves({ instance: 'public' })).toEqual(['public lb1→lb2']);
    expect(moves({ instance: 'public' }, views({ public: MASTER }, { public: { priority: 80 } }))).toEqual([
      'public lb1→lb3',
    ]);
  });

  it('skip an ineligible BACKUP, and fail if it was named', () => {
    const found = views(AT_LB1, { public: { state: 'FAULT', cause: 'interface eth1 is down' } });
    expect(moves({ instance: 'public' }, found)).toEqual(['public lb1→lb3']);
    expect(getRefusal({ instance: 'public', to: 'lb2' }, found)[0]).toBe(
      'lb2 cannot become MASTER of public: its state is FAULT (interface eth1 is down)',
    );
  });

  it('include the whole sync group of the named instance', () => {
    for (const instance of ['outside', 'inside']) expect(moves({ instance })).toEqual(['outside+inside lb1→lb2']);
  });

  it('with --to, include every instance that the director runs and is not yet MASTER of', () => {
    expect(moves({ to: 'lb2' })).toEqual(['public lb1→lb2', 'second lb1→lb2', 'outside+inside lb1→lb2']);
    expect(moves({ to: 'lb3' })).toEqual(['public lb1→lb3']);
    const half = plan({ to: 'lb2' }, views({ public: MASTER, outside: MASTER, inside: MASTER }, { second: MASTER }));
    expect([half.moves.length, half.notes]).toEqual([2, ['lb2 is already MASTER of second']]);
  });

  it('with --back, return all instances, or the named one, to the preferred director', () => {
    const away = views({}, { public: MASTER, second: MASTER, outside: MASTER, inside: MASTER });
    expect(moves({ back: true }, away)).toEqual(['public lb2→lb1', 'outside+inside lb2→lb1']);
    expect(moves({ back: true })).toEqual(['second lb1→lb2']);
    expect(plan({ back: true, instance: 'public' })).toEqual({
      moves: [],
      notes: ['lb1 is already MASTER of public'],
    });
  });

  it('list the relayed and NAT listeners and the directors to hold', () => {
    expect(plan({ instance: 'public', to: 'lb3' }).moves[0]).toMatchObject({
      others: ['lb2'],
      relayed: [{ address: '10.77.1.100', port: 80 }],
      translated: [],
    });
    expect(plan({ instance: 'inside' }).moves[0]).toMatchObject({
      relayed: [],
      translated: [{ address: '10.77.1.102', port: 80 }],
    });
  });

  it('need no instance name if there is only one', () => {
    const single = { ...config, instances: config.instances.slice(0, 1), syncGroups: [] };
    const { moves: found } = planFailover(single, views(), { instance: null, to: null, back: false });
    expect(found.map(({ to }) => to)).toEqual(['lb2']);
  });
});

describe('refused failovers', () => {
  const lb2 = (more: Partial<AgentState>, roles: Roles = {}): DirectorView[] => [
    view('lb1', AT_LB1, 110),
    view('lb2', roles, 100, more),
    view('lb3', {}, 90),
  ];
  it.each<[string, Partial<FailoverRequest>, DirectorView[] | undefined, string, boolean]>([
    ['no instance name when there are several', {}, undefined, 'there are 3 instances or sync groups: specify which one to move', true],
    ['an unknown instance', { instance: 'x' }, undefined, 'unknown VRRP instance x', true],
    ['an unknown director', { to: 'lb9' }, undefined, 'unknown director lb9', true],
    ['a director that does not run the instance', { instance: 'second', to: 'lb3' }, undefined, 'lb3 cannot become MASTER of second: it is not a member of this instance', false],
    ['no MASTER', { instance: 'public' }, views({}), 'no director is MASTER of public, so there is nothing to hand over', false],
    ['two MASTERs', { instance: 'public' }, views(AT_LB1, { public: MASTER }), 'public has 2 MASTERs: lb1 and lb2', false],
    ['a sync group with two MASTERs', { instance: 'outside' }, views({ outside: MASTER }, { inside: MASTER }), 'outside and inside are in one sync group but currently have different MASTERs', false],
    ['a director that is waiting at the start gate', { instance: 'public', to: 'lb2' }, lb2({}, { public: { waitingFor: 'the first check results' } }), 'lb2 cannot become MASTER of public: it is waiting for the first check results', false],
    ['a sync group member that is waiting at the start gate', { instance: 'outside' }, lb2({}, { inside: { waitingFor: 'x' } }), 'lb2 cannot become MASTER of inside: it is waiting for x', false],
    ['a different configuration', { instance: 'public', to: 'lb2' }, lb2({ config: { hash: 'f00d', generation: 2, error: null } }), 'lb2 cannot become MASTER of public: its configuration (generation 2) differs from that of lb1 (generation 3); run lvsctl apply first', false],
    ['an IPVS table that is out of date, even if forced', { instance: 'public', to: 'lb2', force: true }, lb2({ ipvs: { ...agentState().ipvs, inSync: false, error: 'no module' } }), 'lb2 cannot become MASTER of public: its IPVS table is not up to date: no module', false],
    ['an unresponsive VRRP process', { instance: 'public', to: 'lb2' }, lb2({ vrrp: { ...agentState().vrrp, alive: false, instances: [] } }), 'lb2 cannot become MASTER of public: its VRRP process is not responding', false],
    ['a director that still runs keepalived', { instance: 'public', to: 'lb2' }, [...views().slice(0, 2), { director: 'lb3', state: null, silence: null, foreign: { program: 'keepalived' as const, addresses: [] } }], 'lb3 still runs keepalived, which lvsctl cannot control', false],
    ['an unresponsive agent', { instance: 'public', to: 'lb2' }, [...views().slice(0, 2), { director: 'lb3', state: null, silence: 'connection refused' }], 'failover requires all directors, but lb3 is not responding: connection refused', false],
  ])('%s', (_what, request, found, message, isUsage) => {
    const [actual, , usage] = getRefusal(request, found);
    expect([actual, usage]).toEqual([message, isUsage]);
  }); // biome-ignore format: a table

  it('explain how to release a hold, unless the agent placed it', () => {
    const hold = { instance: null, reason: 'kernel update', until: null, since: 0 };
    const held = (owner: string) =>
      lb2({ holds: [{ ...hold, owner }] }, { public: { waitingFor: 'the end of a hold by ann (kernel update)' } });
    expect(getRefusal({ instance: 'public', to: 'lb2' }, held('ann'))[1]).toEqual([
      'to end the hold of ann, run on lb2: lvs-agent ctl release',
    ]);
    expect(getRefusal({ instance: 'public', to: 'lb2' }, held('lvs-agent'))[1]).toEqual([]);
  });

  it('list the valid names in the hint', () => {
    expect(getRefusal({ instance: 'x' })[1]).toEqual(['valid names: public, second, outside, inside']);
    expect(getRefusal({ to: 'lb9' })[1]).toEqual(['valid names: lb1, lb2, lb3']);
  });
});
