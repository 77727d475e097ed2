import { expect, it } from 'vitest';
import { filterByServices } from '../../../src/controller/commands/status/render.ts';
import { findIneffectiveOverrides } from '../../../src/model/status/ineffective-overrides.ts';
import { buildDrainState } from '../../controller/steps/drain/drain-state.ts';

const TABLE = { http: { web1: { weight: 0 } }, mail: { web2: { weight: 0 } } };
const drain = (realserver: string, service: string | null = null) => {
  return { realserver, service, weight: 0, owner: 'ann', reason: null, since: 1, until: null };
};

it('finds the drains of a realserver or service that the directors do not have', () => {
  const overrides = [drain('web1'), drain('web2', 'mail'), drain('gone'), drain('web1', 'mail')];
  const states = ['lb1', 'lb2'].map((director) => buildDrainState(director, TABLE, { overrides }));
  expect(findIneffectiveOverrides(states)).toEqual([
    { realserver: 'gone', service: null, directors: ['lb1', 'lb2'] },
    { realserver: 'web1', service: 'mail', directors: ['lb1', 'lb2'] },
  ]);
});

it('judges a BACKUP with only_when_master by the table of the MASTER', () => {
  const overrides = [drain('web1'), drain('gone')];
  const backup = buildDrainState('lb2', {}, { overrides, waiting: ['http', 'mail'] });
  expect(findIneffectiveOverrides([buildDrainState('lb1', TABLE, { overrides }), backup])).toEqual([
    { realserver: 'gone', service: null, directors: ['lb1', 'lb2'] },
  ]);
  expect(findIneffectiveOverrides([backup])).toEqual([]);
});

it('does not report a drain because status --service hides its service', () => {
  const state = buildDrainState('lb1', TABLE, { overrides: [drain('web2'), drain('gone')] });
  const shown = filterByServices({ director: 'lb1', state, silence: null }, ['http']).state!;
  expect(findIneffectiveOverrides([shown]).map(({ realserver }) => realserver)).toEqual(['gone']);
});
