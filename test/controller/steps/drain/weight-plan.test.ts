/** Tests the guards of `lvsctl weight`, and how weights and drains affect each other. */
import { expect, it } from 'vitest';
import { buildDrainBodies, findDrainObjections } from '../../../../src/controller/steps/drain/drain-plan.ts';
import {
  findDrain,
  findSchedulerWarnings,
  findWeightChangeObjections,
  selectResetTargets,
} from '../../../../src/controller/steps/drain/weight-plan.ts';
import { planWorkDrains } from '../../../../src/controller/steps/drain/work-drains.ts';
import type { OverrideState } from '../../../../src/model/status/agent-state.ts';
import { formatWeightReason } from '../../../../src/model/status/drain.ts';
import { storedConfig, webTopology } from '../../../agent/stored-config-fixture.ts';
import { buildDrainState } from './drain-state.ts';

/** web1 has weight 1, and web2 has weight 2. */
const load = (options = {}, edit = (text: string) => text) =>
  storedConfig(edit(webTopology({ ports: [1, 2], ...options }))).config;
const target = (realserver: string) => ({ realserver, services: ['http'], isWhole: true });
const override = (realserver: string, weight: number, change: Partial<OverrideState> = {}): OverrideState => ({
  realserver,
  service: 'http',
  weight,
  owner: 'ann',
  reason: formatWeightReason(weight, null),
  since: 1,
  until: null,
  ...change,
});
const states = (web1: number, web2: number, ...overrides: OverrideState[]) => [
  buildDrainState('lb1', { http: { web1: { weight: web1 }, web2: { weight: web2 } } }, { overrides, checks: [] }),
];
const LOSES_QUORUM = [expect.stringContaining('would lose its quorum')];

it('refuses weight 0 for the last realserver that serves', () => {
  expect(findWeightChangeObjections(load(), states(1, 2), [target('web1')], 0)).toEqual([]);
  expect(findWeightChangeObjections(load(), states(1, 0), [target('web1')], 0)).toEqual(LOSES_QUORUM);
  expect(findWeightChangeObjections(load(), states(1, 2), [target('web1'), target('web2')], 0)).toEqual(LOSES_QUORUM);
});

it('refuses a lower weight above 0 that loses the quorum, but never a higher one', () => {
  const config = load({ service: '    quorum: { weight: 3 }' });
  expect(findWeightChangeObjections(config, states(1, 2), [target('web2')], 1)).toEqual(LOSES_QUORUM);
  expect(findWeightChangeObjections(config, states(1, 0), [target('web1')], 2)).toEqual([]);
});

it('refuses only weight 0 for a scheduler that would then reject clients', () => {
  const config = load({ scheduler: 'dh' });
  expect(findWeightChangeObjections(config, states(1, 2), [target('web1')], 0)).toEqual([
    expect.stringContaining('dh scheduler'),
  ]);
  expect(findWeightChangeObjections(config, states(1, 2), [target('web1')], 5)).toEqual([]);
});

it('refuses to reset a standby realserver that carries all traffic, unless the other one is reset too', () => {
  const config = load({}, (text) => text.replace('weight: 2', 'weight: 0'));
  const shifted = states(0, 5, override('web1', 0), override('web2', 5));
  expect(findWeightChangeObjections(config, shifted, [target('web2')], null)).toEqual(LOSES_QUORUM);
  expect(findWeightChangeObjections(config, shifted, [target('web1'), target('web2')], null)).toEqual([]);
});

it('makes the guard of drain count the weights that are set', () => {
  const config = load({ service: '    quorum: { weight: 2 }' });
  expect(findDrainObjections(config, states(1, 1, override('web2', 1)), [target('web1')])).toEqual(LOSES_QUORUM);
  expect(findDrainObjections(config, states(5, 2, override('web1', 5)), [target('web2')])).toEqual([]);
});

it('tells a drain from a weight of 0, and never resets a drain', () => {
  const drained = states(0, 2, override('web1', 0, { reason: 'disk' }));
  const weighted = states(0, 2, override('web1', 0, { reason: formatWeightReason(0, 'disk') }));
  expect([findDrain(drained, target('web1'))?.reason, findDrain(weighted, target('web1'))]).toEqual([
    'disk',
    undefined,
  ]);
  expect([drained, weighted].map((own) => selectResetTargets(own, [target('web1')])[0]?.services)).toEqual([
    [],
    ['http'],
  ]);
});

it('does not let a weight of 0 stand in for a drain, because a script may raise it at any time', () => {
  const weighted = states(0, 2, override('web1', 0));
  const inService = { ...target('web1'), isWhole: false };
  expect(buildDrainBodies(weighted, [inService], { reason: null, forMs: null })).toMatchObject([{ reason: null }]);
  expect(planWorkDrains(weighted, [target('web1')], 'work', (reason) => reason === 'work')).toHaveLength(1);
});

it('warns if the scheduler ignores the weight', () => {
  const count = (scheduler: string, weight: number) =>
    findSchedulerWarnings(load({ scheduler }), [target('web1')], weight).length;
  expect([count('rr', 5), count('lc', 5), count('rr', 0), count('wrr', 5)]).toEqual([1, 1, 0, 0]);
});
