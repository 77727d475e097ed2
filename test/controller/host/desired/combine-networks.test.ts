/** Tests how the source ports of two return routes combine. */
import { expect, it } from 'vitest';
import { addReturnPorts, narrowsReturnRoute } from '../../../../src/controller/host/desired/combine-networks.ts';

const route = (...ports) => ({ rip: '10.0.0.2', via: '10.0.0.1', direct: [], ...(ports.length > 0 ? { ports } : {}) });

it('keeps the ports of both routes, and all ports if one route has no list', () => {
  expect(addReturnPorts(route('tcp/81'), route('tcp/80'))).toEqual(route('tcp/80', 'tcp/81'));
  expect(addReturnPorts(route('tcp/81'), route())).toEqual(route());
});

it.each([
  ['a port is replaced', route('tcp/81'), route('tcp/80'), true],
  ['the rule for all ports is replaced', route('tcp/80'), route(), true],
  ['the route is removed', null, route('tcp/80'), true],
  ['a port is added', route('tcp/80', 'tcp/81'), route('tcp/80'), false],
  ['there was no route', route('tcp/80'), null, false],
])('tells whether connections must be drained when %s', (_title, wanted, placed, expected) => {
  expect(narrowsReturnRoute(wanted, placed)).toBe(expected);
});
