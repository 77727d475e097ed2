import { expect, it } from 'vitest';
import { verifyAnnouncements } from '../../../../src/controller/judge/verify/announcement-state.ts';
import { judgeVerification } from '../../../../src/controller/judge/verify/verdict.ts';
import { BIRD, buildConfig, buildState, buildViews, DOWN, WITHDRAWN } from '../../steps/take-out/announcer-fixture.ts';

function judge(first, second, config = buildConfig()) {
  const views = buildViews(first, second);
  const { passed, findings } = judgeVerification(config, { views, findings: verifyAnnouncements(config, views) });
  return [passed, ...findings.map(({ code }) => code.replace('state.', ''))];
}

it.each([
  ['all is well', {}, {}, [true]],
  ['one session is down', DOWN, {}, [false, 'route_not_exported', 'session_down']],
  ['a filter drops the route', { session: { exported: [] } }, {}, [false, 'route_not_exported']],
  ['BIRD is stopped', { sessions: null, problem: 'ENOENT' }, {}, [false, 'route_not_exported']],
  ['a director is joining', { own: { state: 'waiting' } }, {}, [false, 'announcement_pending']],
  ['BFD is down', { session: { bfd: 'down' } }, {}, [true, 'bfd_down']],
  ['one director has withdrawn', WITHDRAWN, {}, [true, 'withdrawn']],
  ['an operator has withdrawn one', { ...WITHDRAWN, withdrawal: {} }, {}, [true, 'withdrawn_on_request']],
  ['one gets none of much traffic', {}, { rate: 50 }, [true, 'no_share']],
  ['one gets none of little traffic', {}, { rate: 2 }, [true]],
  ['both have withdrawn', WITHDRAWN, WITHDRAWN, [false, 'not_announced', 'withdrawn', 'withdrawn']],
  ['one has withdrawn and one is silent', WITHDRAWN, null, [false, 'not_announced', 'withdrawn']],
  ['both are silent', null, null, [true, 'announcer_unknown']],
  ['the tables differ', { own: { tableDigest: 'b' } }, {}, [true, 'tables_differ']],
  ['one is not updated', { announcements: [] }, {}, [true, 'not_applied']],
])('judges the announcement if %s', (_name, first, second, expected) => {
  expect(judge(first, second)).toEqual(expected);
});

it('warns below min_directors', () => {
  expect(judge(WITHDRAWN, {}, buildConfig(BIRD, ', min_directors: 2'))).toEqual([true, 'few_announcers', 'withdrawn']);
});

it('expects no traffic on a standby, or on a director that has just announced', () => {
  expect(judge({}, { rate: 50 }, buildConfig(BIRD, ', standby: [lb1]'))).toEqual([true]);
  expect(judge({ own: { since: buildState('lb1').at - 1_000 } }, { rate: 50 })).toEqual([true]);
});

it.each([
  ['Idle BGP Error: Bad peer AS', /not in AS 64512: check bgp.peers.router.asn/],
  ['Idle Received: Bad peer AS', /check bgp.asn, and that the router has the neighbour 10.0.0.1 with AS 64513/],
  ['Active Socket: Connection refused', /the router rejects the session/],
  ['Connect Received: Bad peer AS', /the router does not answer/],
  ['Connect', /needs a password.*TCP port 179/],
])('says what to check if BIRD reports %s', (detail, advice) => {
  const findings = verifyAnnouncements(buildConfig(), buildViews({ session: { ...DOWN.session, detail } }, {}));
  expect(findings.map(({ hints }) => hints.join())).toEqual(Array(2).fill(expect.stringMatching(advice)));
});

it('does not claim to know the routes of an external daemon', () => {
  expect(judge({ sessions: null }, { sessions: null }, buildConfig('daemon: external'))).toEqual([
    true,
    'routes_unknown',
  ]);
});
