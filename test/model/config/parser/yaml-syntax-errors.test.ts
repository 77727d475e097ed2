import { expect, it } from 'vitest';
import { parseYamlDocument } from '../../../../src/model/config/parser/yaml-document.ts';

const TOPOLOGY = `cluster: shop
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }
scripts:
  test:
    run: |
      first: "line
      second: [line
vrrp:
  public: {
    vrid: 51,
    vips: [10.77.1.100]
  }
services:
  http:
    listen: "10.77.1.100:80"
    mode: dr
    checks:
    - { http: /, status: 200 }
    - tcp
`;

const findLines = (...edits) =>
  parseYamlDocument(edits.reduce((text, [from, to]) => text.replace(from, to), TOPOLOGY)).findings.map(
    ({ line }) => line,
  );

const MISTAKES = [
  ['shop', '@shop'],
  ['10.77.1.11 } }', '10.77.1.11 } }}'],
  ['lb2: {', 'lb2: x: {'],
  ['vrid: 51', 'vrid: @51'],
  [':80"', ':80\\q"'],
  ['mode: dr', 'mode: %dr'],
  ['http: /', 'http: `/'],
];

it('reports the syntax errors of all entries at once', () => {
  expect(findLines(...MISTAKES)).toEqual([1, 3, 4, 12, 17, 18, 20]);
  expect(findLines(...MISTAKES, [/\n/g, '\r\n'])).toEqual([1, 3, 4, 12, 17, 18, 20]);
});

it.each([...MISTAKES, [':80"', ':80'], ['[10.77.1.100]', '[10.77.1.100'], ['    mode', '   mode'], ['  lb2', '\tlb2']])(
  'reports one error if only %j becomes %j',
  (from, to) => {
    expect(findLines([from, to])).toHaveLength(1);
  },
);

it('reports an error behind a quote that is never closed', () => {
  expect(findLines(['shop', "'shop"], ['mode: dr', 'mode: %dr'])).toEqual([2, 18]);
});
