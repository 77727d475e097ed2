import { describe, expect, it } from 'vitest';
import { findDrainObjections } from '../../../src/model/config/drain-policy.ts';
import type { ServiceConfig } from '../../../src/model/config/virtual-service.ts';
import { storedConfig, webTopology } from '../../agent/stored-config-fixture.ts';

/** web1, web2 and web3 have the weights 1, 2 and 3. */
const { services } = storedConfig(webTopology({ ports: [1, 2, 3] })).config;
const web = (change: Partial<ServiceConfig> = {}): ServiceConfig => ({ ...services[0]!, ...change });
const quorum = (weight: number) => ({ quorum: { ...services[0]!.quorum, weight } });
const set = (...names: number[]) => new Set(names.map((name) => `web${name}`));
const ALL = set(1, 2, 3);

describe('draining and the quorum', () => {
  it.each<[string, number, Set<string>, Set<string>, string[]]>([
    ['allows a drain that keeps the quorum', 5, set(1), ALL, []],
    [
      'objects if the remaining weight is one below the quorum',
      6,
      set(1),
      ALL,
      ['service http would lose its quorum: the total weight would drop from 6 to 5, but the quorum is 6'],
    ],
    ['counts weights, not realservers', 3, set(1, 2), ALL, []],
    [
      'objects to draining all realservers',
      1,
      ALL,
      ALL,
      ['service http would lose its quorum: the total weight would drop from 6 to 0, but the quorum is 1'],
    ],
    [
      'does not count realservers that are not serving',
      4,
      set(1),
      set(1, 2),
      ['service http would lose its quorum: the total weight would drop from 3 to 2, but the quorum is 4'],
    ],
    ['allows draining a realserver that is not serving', 4, set(3), set(1, 2), []],
    ['ignores realservers of other services', 6, new Set(['db1']), ALL, []],
  ])('%s', (_what, weight, draining, serving, objections) => {
    expect(findDrainObjections(web(quorum(weight)), draining, serving)).toEqual(objections);
  });
});

describe('draining and the scheduler', () => {
  it.each<[Partial<ServiceConfig>, RegExp | null]>([
    [{ scheduler: 'wlc', schedulerFallback: false }, null],
    [{ scheduler: 'sh', schedulerFallback: true }, null],
    [{ scheduler: 'mh', schedulerFallback: true }, null],
    [
      { scheduler: 'sh', schedulerFallback: false },
      /^service http uses the sh scheduler without fallback, which refuses/,
    ],
    [
      { scheduler: 'mh', schedulerFallback: false },
      /^service http uses the mh scheduler without fallback, which refuses/,
    ],
    [{ scheduler: 'dh', schedulerFallback: true }, /^service http uses the dh scheduler, which refuses/],
  ])('%j', (change, objection) => {
    const found = findDrainObjections(web(change), set(1), ALL);
    expect(found).toEqual(objection === null ? [] : [expect.stringMatching(objection)]);
  });

  it('objects even if the realserver is currently down, because it will have weight 0 when it recovers', () => {
    expect(findDrainObjections(web({ scheduler: 'dh' }), set(1), set(2, 3))).toHaveLength(1);
    expect(findDrainObjections(web({ scheduler: 'dh' }), new Set(['db1']), ALL)).toEqual([]);
  });
});
