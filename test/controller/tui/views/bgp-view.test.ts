/** Tests what top shows of announced VIPs. */
import { expect, it } from 'vitest';
import {
  createLiveCluster,
  isServingKnown,
  updateCluster,
} from '../../../../src/controller/tui/data/live-cluster-state.ts';
import { buildState, DOWN, WITHDRAWN } from '../../steps/take-out/announcer-fixture.ts';
import { createCluster } from '../cluster-fixture.ts';
import { ONE_SERVICE, pressKeys, renderText } from '../screen-fixture.ts';

/** null is a director that has stopped responding. */
function buildCluster(changes, more = { sync: { interface: 'eth2', sends: true, hears: true } }) {
  const names = changes.map((_, index) => `lb${index + 1}`);
  return names.reduce(
    (cluster, director, index) => {
      const state = { ...buildState(director, changes[index] ?? { rate: 99 }), ...more };
      const next = updateCluster(cluster, { type: 'state', director, state }, 1_000);
      return changes[index]
        ? next
        : updateCluster(next, { type: 'silent', view: { director, silence: 'timeout' } }, 1_000);
    },
    { ...createLiveCluster('wide', names), findings: [] },
  );
}

const render = (cluster, ...keys) => renderText(pressKeys(cluster, ...keys), 120, 40);
const BUSY = [
  { rate: 10, active: 298 },
  { rate: 30, active: 300 },
  { rate: 60, active: 300 },
];

it('adds up the rates, and counts a synced connection once', () => {
  expect(render(buildCluster(BUSY))).toMatch(/-> 10.0.0.21:80 +Route +1 +300 +0 +web1 .* 100 /);
  expect(render(buildCluster(BUSY, { sync: undefined }))).toMatch(/Route +1 +898 /);
  expect(render(buildCluster(BUSY), 'tab')).toMatch(/Route +1 +298 +0 +web1 .* 10 /);
});

it('shows the shares and the sessions on the first screen', () => {
  const screen = render(buildCluster([{ rate: 10, session: { bfd: 'down' } }, { rate: 30 }, DOWN]));
  expect(screen).toContain('10.9.0.1  lb1 ● 25%  lb2 ● 75%  lb3 ✗ no route');
  expect(screen).toContain('BGP+BFD  lb1 ▲ no BFD  lb2 ● up  lb3 ✗ down');
});

it('keeps the director with a problem when sixteen do not fit', () => {
  expect(render(buildCluster([...Array(15).fill({}), WITHDRAWN]))).toContain('10.9.0.1  15/16 ●  lb16 ○ withdrawn');
});

it('knows the shares without a silent director only if its peers do not hear it either', () => {
  const { at } = buildState('lb1');
  const hearing = (heardAt) =>
    buildCluster([{ rate: 10 }, { rate: 30 }, null], { exchange: { peers: [{ director: 'lb3', heardAt }] } });
  expect(render(hearing(at))).toContain('lb1 ● ?  lb2 ● ?  lb3 ? unknown');
  expect(render(hearing(at - 5_000))).toContain('lb1 ● 25%  lb2 ● 75%  lb3 ? unknown');
  expect([at, at - 5_000].map((heardAt) => isServingKnown(hearing(heardAt), 1_000, 1_000))).toEqual([false, true]);
});

it('has a view of its own, which only a cluster with announcements lists', () => {
  const screen = render(buildCluster([{ rate: 10 }, { session: { ...DOWN.session, detail: 'Idle' } }]), '9');
  expect(screen).toMatch(/public +lb1 +● announced .* ● up +● up +1\/1 +100% +10 +10.9.0.1/);
  expect(screen).toMatch(/public +lb2 +✗ no route .* ✗ down .* 0\/1 +0% .* router: Idle/);
  expect(screen).toContain('router (10.0.0.254): Established; BFD up; exports 10.9.0.1');
  expect(render(createCluster(ONE_SERVICE))).not.toContain('9 bgp');
});

it('shows the shares, the connections and the names of the views on 80 columns', () => {
  const cluster = buildCluster(BUSY);
  for (const { state } of cluster.directors) state.ipvs.services[0].flags = ['mh-fallback', 'mh-port'];
  const screen = renderText(pressKeys(cluster), 80, 24);
  expect(screen).toMatch(/2 rates.*9 bgp.*ActiveConn.*10.9.0.1 {2}lb1 10% {2}lb2 30% {2}lb3 60%/s);
});

it('lists the synced connections of a client once', () => {
  const group = {
    protocol: 'tcp',
    client: '203.0.113.7',
    listener: '10.9.0.1:80',
    realserver: '10.0.0.21:80',
    states: {},
  };
  const report = (connections) => ({
    read: connections,
    isWhole: true,
    states: {},
    groups: [{ ...group, connections }],
  });
  const reports = new Map([298, 300, 300].map((count, index) => [`lb${index + 1}`, report(count)]));
  const screen = renderText(
    { ...pressKeys(buildCluster(BUSY), '5'), connections: { reports, errors: new Map() } },
    120,
    40,
  );
  expect(screen.match(/.*203.0.113.7.*/g)).toEqual([expect.stringContaining(' 300 ')]);
});
