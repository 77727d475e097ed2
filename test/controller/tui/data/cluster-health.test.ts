/** Tests the health line, with the state verification that `lvsctl top` uses. */
import { expect, it, vi } from 'vitest';
import { findProblems } from '../../../../src/controller/commands/top/cluster-verifier.ts';
import { createLiveCluster } from '../../../../src/controller/tui/data/live-cluster-state.ts';
import { renderForScreenReader } from '../../../../src/controller/tui/screen/screen-reader.ts';
import { Store } from '../../../../src/controller/tui/state/store.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import type { AgentState, CheckState, InstanceState } from '../../../../src/model/status/agent-state.ts';
import { createAgentState, createModel } from '../cluster-fixture.ts';
import { ONE_SERVICE, renderText, withWeights } from '../screen-fixture.ts';

const loaded = loadTopology(
  `cluster: shop
directors: { lb1: { dip: { eth1: 10.77.1.11 } }, lb2: { dip: { eth1: 10.77.1.12 } } }
realservers: { web1: { rip: 10.77.1.21 }, web2: { rip: 10.77.1.22 }, web3: { rip: 10.77.1.23 } }
vrrp: { public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] } }
services: { http: { listen: '10.77.1.100:80', mode: dr, checks: [tcp] } }
`,
  '/topology.yaml',
);
if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
const { config } = loaded;

/** Changes the state of a director. null means that the director sends nothing. */
type Change = ((state: AgentState) => Partial<AgentState>) | null;

const same: Change = () => ({});
const role =
  (change: Partial<InstanceState>) =>
  ({ vrrp }: AgentState) => ({
    vrrp: { ...vrrp, instances: vrrp.instances.map((instance) => ({ ...instance, ...change })) },
  });
const checks =
  (change: Partial<CheckState>, count = 3) =>
  (state: AgentState) => ({
    checks: state.checks.map((check, index) => (index < count ? { ...check, ...change } : check)),
  });
const DOWN = { verdict: 'down', lastError: 'refused' } as const;
const allDown: Change = (state) => ({ ...checks(DOWN)(state), ...withWeights(state, []) });

/** Sends each round of states to a new store, five seconds apart. */
function watch(...rounds: (readonly [Change, Change])[]): Store {
  vi.useFakeTimers();
  const store = new Store(
    createModel(createLiveCluster('shop', ['lb1', 'lb2'])),
    () => performance.now(),
    (views) => findProblems(config, views),
  );
  for (const round of rounds) {
    vi.advanceTimersByTime(5_000);
    for (const [index, change] of round.entries()) {
      const director = `lb${index + 1}`;
      const plain = createAgentState(director, ONE_SERVICE, 1);
      const state = { ...plain, ...(index === 1 && role({ master: '10.77.1.11' })(plain)) };
      if (change !== null) store.applyUpdate({ type: 'state', director, state: { ...state, ...change(state) } });
    }
    store.tick();
    vi.advanceTimersByTime(200);
  }
  vi.useRealTimers();
  return store;
}

const readLine = (store: Store): string | undefined => renderText(store.model(), 200).split('\n')[2];

it.each<[string, Change, Change, RegExp]>([
  ['nothing is wrong', same, same, /^ ● HEALTHY +1 VIP held, 1 service, 3 realservers up$/],
  ['nothing is checked', () => ({ checks: [] }), () => ({ checks: [] }), /HEALTHY .* 3 realservers without a check/],
  ['one realserver is down', checks(DOWN, 1), checks(DOWN, 1), /^ ▲ DEGRADED +web1 is down in http: refused$/],
  ['only the BACKUP has no realserver', same, allDown, /DEGRADED +web1 is down in http on lb2/],
  ['the BACKUP is in FAULT', same, role({ state: 'FAULT' }), /DEGRADED +public is in FAULT on lb2/],
  ['the BACKUP is silent', same, null, /DEGRADED +lb2: no response/],
  ['the BACKUP has taken over', null, role({ state: 'MASTER' }), /DEGRADED +lb1: no response/],
  [
    'sync is off',
    () => ({ sync: { interface: 'eth1', id: 1, sends: false, hears: false } }),
    same,
    /DEGRADED .*sync is off/,
  ],
  ['the MASTER has no realserver', allDown, same, /^ ✗ FAILING +service http has no healthy realserver on lb1/],
  ['every realserver has weight 0', (state) => withWeights(state, []), same, /FAILING .*weight 0/],
  ['there are two MASTERs', same, role({ state: 'MASTER' }), /FAILING +public has 2 MASTERs/],
  ['there is no MASTER', role({ state: 'FAULT' }), role({ state: 'FAULT' }), /FAILING +public has no MASTER/],
  ['only the MASTER is silent', null, same, /^ \? UNKNOWN +lb1: no response/],
  ['both directors are silent', null, null, /UNKNOWN +lb1, lb2: no response/],
  [
    'a check has no result',
    checks({ verdict: 'unknown', latencyMs: null }),
    same,
    /UNKNOWN .*has no result yet on lb1$/,
  ],
])('gives the verdict when %s', (_, lb1, lb2, expected) => {
  expect(readLine(watch([same, same], [lb1, lb2]))).toMatch(expected);
});

it('is not healthy before every director has responded', () => {
  expect(readLine(watch([null, null]))).toMatch(/UNKNOWN +connecting to lb1/);
  expect(readLine(watch([same, null]))).toMatch(/UNKNOWN +connecting to lb2/);
});

it('becomes healthy again', () => {
  expect(readLine(watch([allDown, null], [same, same]))).toContain('● HEALTHY');
});

it('does not show a paused screen as healthy, and tells a screen reader the verdict', () => {
  const store = watch([same, same]);
  expect(renderForScreenReader(store.model())).toContain('Cluster health: healthy');
  store.press(['p'], 1);
  expect(readLine(store)).toMatch(/^ \? PAUSED +was HEALTHY/);
});
