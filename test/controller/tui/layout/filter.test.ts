/** Filters on one column of the table. */
import { expect, it } from 'vitest';
import { createClusterWith, pressKeys, renderText, withWeights } from '../screen-fixture.ts';

const cluster = createClusterWith((state) => ({
  ...withWeights(state, [0, 10, 100]),
  checks: state.checks.map((check) => (check.realserver === 'web1' ? { ...check, verdict: 'down' } : check)),
}));

const found = (...keys: string[]) => renderText(pressKeys(cluster, ...keys), 160).match(/web\d/g);

it.each([
  ['weight:0', ['web1']],
  ['!weight:10', ['web1', 'web3']],
  ['health:up', ['web2', 'web3']],
  ['!health:up', ['web1']],
  ['remote:2.2', ['web2']],
])('%s leaves %j', (filter, names) => {
  expect(found('/', ...filter)).toEqual(names);
});

it('knows a column also where each director has one', () => {
  expect(found('tab', 'tab', 'tab', ...'/weight:0')).toEqual(['web1']);
});
