import { describe, expect, it } from 'vitest';
import {
  buildDrainBodies,
  classifyUndrainTargets,
  type DrainRequest,
  type DrainTarget,
  findDrainObjections,
  findDrainWarnings,
  getDrainTimeout,
  resolveDrainTargets,
  UnknownNamesError,
} from '../../../../src/controller/steps/drain/drain-plan.ts';
import type { OverrideState } from '../../../../src/model/status/agent-state.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';
import { buildDrainState } from './drain-state.ts';

const { config } = storedConfig(`
cluster: test
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }
realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22, weight: 2 }
  db1: { rip: 10.77.1.23 }
  spare: { rip: 10.77.1.24 }
groups: { front: [web1, web2], unused: [spare] }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }
services:
  http: { listen: '10.77.1.100:80', mode: dr, scheduler: wrr, realservers: [front], drain: { timeout: 2m, persistent: wait }, persistence: { timeout: 5m } }
  https: { listen: '10.77.1.100:443', mode: dr, scheduler: wrr, realservers: [web2], drain: { timeout: 3m, persistent: wait } }
  db: { listen: '10.77.1.100:5432', mode: dr, scheduler: wrr, realservers: [db1] }
`);

const targets = (...names: string[]) => resolveDrainTargets(config, { names, services: null });
const describeTargets = (request: Partial<DrainRequest>): string[] =>
  resolveDrainTargets(config, { names: [], services: null, ...request }).map(
    (subject) => `${subject.realserver}: ${subject.services.join()}`,
  );

describe('resolveDrainTargets', () => {
  it.each<[string, Partial<DrainRequest>, string[]]>([
    ['a realserver', { names: ['web2'] }, ['web2: http,https']],
    ['a group', { names: ['front'] }, ['web1: http', 'web2: http,https']],
    ['a pattern', { names: ['?b*'] }, ['db1: db']],
    ['overlapping names, without duplicates', { names: ['web1', 'front', 'web*'] }, ['web1: http', 'web2: http,https']],
    ['a group limited to one service', { names: ['front'], services: ['https'] }, ['web2: https']],
  ])('%s', (_what, request, expected) => {
    expect(describeTargets(request)).toEqual(expected);
  });

  it.each<[Partial<DrainRequest>, string]>([
    [{ names: ['web11'] }, 'unknown realserver or group web11; did you mean web1?'],
    [{ names: ['x*'] }, 'no realserver matches x*'],
    [{ names: ['w.b1'] }, 'unknown realserver or group w.b1; did you mean web1?'],
    [{ names: ['web1'], services: ['htp'] }, 'unknown service htp; did you mean http?'],
    [
      { names: ['fornt', 'web1'], services: ['ftp'] },
      'unknown service ftp; unknown realserver or group fornt; did you mean front?',
    ],
    [{ names: ['web1'], services: ['https'] }, 'web1 is not used by service https'],
    [{ names: ['spare'] }, 'spare is not used by any service'],
    [{ names: ['unused'] }, 'unused is not used by any service'],
  ])('%j: %s', (request, message) => {
    expect(() => describeTargets(request)).toThrow(message);
    expect(() => describeTargets(request)).toThrow(UnknownNamesError);
  });

  it('lists the known names in the hint', () => {
    const wrong = () => describeTargets({ names: ['x'], services: ['y'] });
    expect(wrong).toThrow(
      expect.objectContaining({
        hints: [
          'realservers and groups in the topology: web1, front, web2, db1, spare, unused; services: http, https, db',
        ],
      }),
    );
  });
});

describe('findDrainObjections', () => {
  const lb1 = buildDrainState('lb1', { http: { web1: {}, web2: {} }, https: { web2: {} }, db: { db1: {} } });

  it('reports each service that would lose quorum, with its weights', () => {
    expect(findDrainObjections(config, [lb1, { ...lb1, director: 'lb2' }], targets('web1'))).toEqual([]);
    expect(findDrainObjections(config, [lb1, { ...lb1, director: 'lb2' }], targets('web2', 'db1'))).toEqual([
      'service https would lose its quorum: the total weight would drop from 2 to 0, but the quorum is 1',
      'service db would lose its quorum: the total weight would drop from 1 to 0, but the quorum is 1',
    ]);
    expect(
      findDrainObjections(config, [lb1], resolveDrainTargets(config, { names: ['web2'], services: ['http'] })),
    ).toEqual([]);
  });

  it('names the director if only one would lose quorum', () => {
    const lb2 = buildDrainState('lb2', { http: { web1: {}, web2: { weight: 0 } }, https: {}, db: {} });
    expect(findDrainObjections(config, [lb1, lb2], targets('web1'))).toEqual([
      'on lb2: service http would lose its quorum: the total weight would drop from 1 to 0, but the quorum is 1',
    ]);
  });

  it('ignores a realserver that is already drained', () => {
    const hashed = {
      ...config,
      services: config.services.map((service) => ({ ...service, scheduler: 'dh' as const })),
    };
    const drained = { realserver: 'web1', service: null, weight: 0, owner: 'x', reason: null, since: 1, until: null };
    const again = buildDrainState('lb2', { http: { web1: { weight: 0 }, web2: {} } }, { overrides: [drained] });
    expect(findDrainObjections(hashed, [again], targets('web1'))).toEqual([]);
    expect(findDrainObjections(hashed, [lb1, again], targets('web1'))).toEqual([
      expect.stringMatching(/^on lb1: service http uses the dh scheduler/),
    ]);
  });
});

describe('findDrainWarnings', () => {
  it('warns if conn_reuse_mode lets reused source ports reach a drained realserver', () => {
    expect(findDrainWarnings(config, targets('web1'))).toEqual([]);
    const sysctl = { ...config.ipvs.sysctl, conn_reuse_mode: '0' };
    const withReuse = { ...config, ipvs: { ...config.ipvs, sysctl } };
    expect(findDrainWarnings(withReuse, targets('web1'))).toEqual([
      expect.stringMatching(/conn_reuse_mode to 0: .*clients of http /),
    ]);
    const withDefault = { ...config.ipvs, sysctl: { ...sysctl, conn_reuse_mode: '1' } };
    expect(findDrainWarnings({ ...config, ipvs: withDefault }, targets('web1'))).toEqual([]);
  });
});

it('takes the drain timeout from the services', () => {
  expect([getDrainTimeout(config, targets('web1')), getDrainTimeout(config, targets('web1', 'web2'))]).toEqual([
    120_000, 180_000,
  ]);
});

describe('buildDrainBodies', () => {
  const at = agentState().at;
  const known = (change: Partial<OverrideState> = {}): OverrideState => ({
    realserver: 'web1',
    service: null,
    weight: 0,
    owner: 'bob',
    reason: 'disk',
    since: at - 5,
    until: at + 99,
    ...change,
  });
  const state = (...overrides: OverrideState[]) => agentState({ overrides });
  const NOTHING = { reason: null, forMs: null };

  it('combines realservers with the same settings into one request', () => {
    expect(
      buildDrainBodies([state(), state()], targets('web1', 'web2'), { reason: 'kernel', forMs: 7_200_000 }),
    ).toEqual([{ realservers: ['web1', 'web2'], services: null, reason: 'kernel', until: at + 7_200_000 }]);
  });

  it("lists each realserver's services if services were selected", () => {
    const some = resolveDrainTargets(config, { names: ['front'], services: ['http', 'https'] });
    expect(
      buildDrainBodies([state()], some, NOTHING).map(({ realservers, services }) => [realservers, services]),
    ).toEqual([
      [['web1'], ['http']],
      [['web2'], ['http', 'https']],
    ]);
  });

  it('sends nothing if all directors have the drain and no setting changes', () => {
    expect(buildDrainBodies([state(known()), state(known())], targets('web1'), NOTHING)).toEqual([]);
    expect(
      buildDrainBodies([state(known()), state(known())], targets('web1'), { reason: 'x', forMs: null }),
    ).toMatchObject([{ reason: 'x', until: at + 99 }]);
  });

  it('keeps the newest reason and end time if one director lacks the drain', () => {
    const [first] = buildDrainBodies(
      [state(known({ since: at - 9, reason: 'old' })), state(known()), state()],
      targets('web1'),
      NOTHING,
    );
    expect(first).toMatchObject({ reason: 'disk', until: at + 99 });
  });

  it('sends a drain for all services even if one service is already drained', () => {
    expect(buildDrainBodies([state(known({ service: 'http' }))], targets('web1'), NOTHING)).toHaveLength(1);
  });
});

describe('classifyUndrainTargets', () => {
  const classify = (overrides: readonly (readonly [string, string | null])[], found: readonly DrainTarget[]) => {
    const common = { weight: 0, owner: 'bob', reason: null, since: 1, until: null };
    const state = agentState({
      overrides: overrides.map(([realserver, service]) => ({ realserver, service, ...common })),
    });
    const { drained, idle, whole } = classifyUndrainTargets([agentState(), state], found);
    return [drained, idle, whole].map((list) => list.map(({ realserver }) => realserver));
  };
  const inHttp = () => resolveDrainTargets(config, { names: ['front'], services: ['http'] });

  it('selects a realserver that has an override on any director', () => {
    expect(classify([['web1', null]], targets('front'))).toEqual([['web1'], ['web2'], []]);
    expect(classify([['web2', 'https']], targets('front'))).toEqual([['web2'], ['web1'], []]);
  });

  it('does not undrain a single service if the drain covers all services', () => {
    expect(
      classify(
        [
          ['web1', 'http'],
          ['web2', 'https'],
        ],
        inHttp(),
      ),
    ).toEqual([['web1'], ['web2'], []]);
    expect(classify([['web1', null]], inHttp())).toEqual([[], ['web2'], ['web1']]);
  });
});
