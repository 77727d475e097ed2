import { expect, it } from 'vitest';
import { findWithdrawalObjections } from '../../../../src/controller/cluster/maintenance/announcing-directors.ts';
import { verifyAnnouncements } from '../../../../src/controller/cluster/verify/announcement-state.ts';
import { judgeVerification } from '../../../../src/controller/cluster/verify/verdict.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';
import { loadConfig } from './director-views.ts';

const VIP = '10.9.0.1';
const BIRD = 'asn: 64513, peers: { router: { address: 10.0.0.254, asn: 64512 } }';

const buildConfig = (daemon = BIRD, keys = '') =>
  loadConfig(`
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
bgp: { ${daemon}, announce: { public: { vips: [${VIP}]${keys} } } }`);

function buildState(director, { own, session, ...rest } = {}) {
  const announcement = {
    name: 'public',
    vips: [VIP],
    state: 'announced',
    reason: null,
    since: 1,
    tableDigest: 'a',
    ...own,
  };
  const sessions = [
    { peer: 'router', address: '10.0.0.254', isEstablished: true, detail: '', bfd: 'up', exported: [VIP], ...session },
  ];
  return agentState({ director, bgp: { announcements: [announcement], sessions, problem: null, ...rest } });
}

function judge(first, second, config = buildConfig()) {
  const views = Object.entries({ lb1: first, lb2: second }).map(([director, own]) => ({
    director,
    state: own && buildState(director, own),
  }));
  const { passed, findings } = judgeVerification(config, { views, findings: verifyAnnouncements(config, views) });
  return [passed, ...findings.map(({ code }) => code.replace('state.', ''))];
}

const DOWN = { session: { isEstablished: false, exported: [] } };
const WITHDRAWN = { own: { state: 'withdrawn' }, session: { exported: [] } };

it.each([
  ['all is well', {}, {}, [true]],
  ['one session is down', DOWN, {}, [false, 'route_not_exported', 'session_down']],
  ['a filter drops the route', { session: { exported: [] } }, {}, [false, 'route_not_exported']],
  ['BIRD is stopped', { sessions: null, problem: 'ENOENT' }, {}, [false, 'route_not_exported']],
  ['a director is joining', { own: { state: 'waiting' } }, {}, [false, 'announcement_pending']],
  ['BFD is down', { session: { bfd: 'down' } }, {}, [true, 'bfd_down']],
  ['one director has withdrawn', WITHDRAWN, {}, [true, 'withdrawn']],
  ['both have withdrawn', WITHDRAWN, WITHDRAWN, [false, 'not_announced', 'withdrawn', 'withdrawn']],
  ['one has withdrawn and one is silent', WITHDRAWN, null, [false, 'not_announced', 'withdrawn']],
  ['both are silent', null, null, [true, 'announcer_unknown']],
  ['the tables differ', { own: { tableDigest: 'b' } }, {}, [true, 'tables_differ']],
  ['one is not updated', { announcements: [] }, {}, [true, 'not_applied']],
])('judges the announcement if %s', (_name, first, second, expected) => {
  expect(judge(first, second)).toEqual(expected);
});

it('warns below min_directors, and then lets no director leave', () => {
  const config = buildConfig(BIRD, ', min_directors: 2');
  expect(judge(WITHDRAWN, {}, config)).toEqual([true, 'few_announcers', 'withdrawn']);
  const object = (first) =>
    findWithdrawalObjections(
      config,
      buildState('lb3'),
      Object.entries({ lb1: first, lb2: {} }).map(([director, own]) => ({
        director,
        state: buildState(director, own),
      })),
    );
  expect([object({}), object(DOWN)]).toEqual([[], [expect.stringContaining('but needs 2')]]);
});

it('does not claim to know the routes of an external daemon', () => {
  expect(judge({ sessions: null }, { sessions: null }, buildConfig('daemon: external'))).toEqual([
    true,
    'routes_unknown',
  ]);
});
