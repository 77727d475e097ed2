import { expect, it } from 'vitest';
import { findTemporaryWithdrawalObjections } from '../../../../src/controller/steps/take-out/withdrawal-objections.ts';
import { BIRD, buildConfig, buildState, buildViews, DOWN, VIP, WITHDRAWN } from './announcer-fixture.ts';

const WAITING = { own: { state: 'waiting' }, session: { exported: [] } };
const fault = (director, realserver = 'web1') => ({
  code: 'path.probe_failed',
  severity: 'failure',
  director,
  instance: null,
  service: 'http',
  realserver,
  message: 'no answer',
});

function objectToLb1(changes, findings, config = buildConfig(BIRD, ', min_directors: 2')) {
  const views = buildViews(...changes);
  return findTemporaryWithdrawalObjections(config, views[0].state, views, findings).join();
}

it.each([
  ['all is well', [{}, {}, {}], [], /^$/],
  ['another director is withdrawn', [{}, WITHDRAWN, {}], [], /left with 1 working director, but needs 2/],
  ['another director has no session', [{}, DOWN, {}], [], /needs 2/],
  ['another director is silent', [{}, null, {}], [], /needs 2/],
  ['its BIRD cannot be read', [{ sessions: null }, null, {}], [], /needs 2/],
  ['it exports nothing anyway', [DOWN, null, {}], [], /^$/],
  ['it is withdrawn already', [WITHDRAWN, null, null], [], /^$/],
  ['only its last-resort route may be left', [WAITING, null, null], [], /left with 0 working directors/],
  ['another director is broken', [{}, {}, {}], [fault('lb2')], /^lb2 would get more traffic.*no answer/],
  ['both others are broken', [{}, {}, {}], [fault('lb2'), fault('lb3')], /^lb2 would get more traffic/],
  ['all have the same fault', [{}, {}, {}], ['lb1', 'lb2', 'lb3'].map((name) => fault(name)), /^$/],
  ['it is the broken one', [{}, {}, {}], [fault('lb1')], /^$/],
  ['it and another one are broken', [{}, {}, {}], [fault('lb1'), fault('lb2', 'web2')], /needs 2/],
])('judges a withdrawal if %s', (_name, changes, findings, expected) => {
  expect(objectToLb1(changes, findings)).toMatch(expected);
});

it('keeps the last route of a router, unless that router has only this director', () => {
  const [first] = buildState('lb1').bgp.sessions;
  const own = { sessions: [first, { ...first, peer: 'second', address: '10.0.0.253' }] };
  const withSecond = (keys) =>
    buildConfig(BIRD.replace('} }', `}, second: { address: 10.0.0.253, asn: 64512${keys} } }`));
  expect(objectToLb1([own, {}, {}], [], withSecond(''))).toBe(
    `the router second (10.0.0.253) learns ${VIP} from no other director`,
  );
  expect(objectToLb1([own, {}, {}], [], withSecond(', directors: [lb1]'))).toBe('');
});

it('does not judge a VIP that the topology lacks', () => {
  expect(objectToLb1([{ own: { vips: [VIP, '10.9.0.2'] } }, {}, {}])).toMatch(
    /announces 10.9.0.2, which this topology/,
  );
  expect(objectToLb1([{}, {}, {}], [], {})).toMatch(/announces 10.9.0.1/);
});
