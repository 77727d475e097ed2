import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { checkReadiness } from '../../../../src/controller/steps/update-directors/director-readiness.ts';
import type { AgentState } from '../../../../src/model/status/agent-state.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';
import { CONTEXT, runningAgent } from '../../host/operations/host-facts-fixture.ts';

const lb1 = buildDesiredHosts(loadExampleTopology('dr'))[0]!;
const check = (state: AgentState | null, wanted = lb1) =>
  checkReadiness(wanted, runningAgent({ state, silence: state ? null : 'it is not running' }), CONTEXT);
const vrrp = (change: Parameters<typeof instanceState>[0]) =>
  agentState({ vrrp: { ...agentState().vrrp, instances: [instanceState(change)] } });

/** Returns a state with a check that has had no result for `ms`. */
function unknownFor(ms: number): AgentState {
  const state = agentState();
  const since = state.at - ms;
  const check = { service: 'http', realserver: 'web1', check: 'http 10.77.1.21:80 /', since, lastError: null };
  return { ...state, checks: [{ ...check, verdict: 'unknown', latencyMs: null }] };
}

describe('a director is ready', () => {
  it.each<[string, AgentState]>([
    ['as MASTER', agentState()],
    ['as a BACKUP that receives advertisements', vrrp({ state: 'BACKUP', master: '10.77.1.12' })],
    ['once a check has had no result for 10 s', unknownFor(10_000)],
    ['in FAULT, since waiting would not help', vrrp({ state: 'FAULT' })],
  ])('%s', (_title, state) => {
    expect(check(state)).toEqual({ ready: true });
  });

  it.each<[string, AgentState | null]>([
    ['the agent is not responding: it is not running', null],
    ['has not loaded the new configuration', agentState({ config: { hash: 'old', generation: 2, error: null } })],
    ['still runs release aa', agentState({ release: 'aa' })],
    [
      'could not program its IPVS table: no ip_vs',
      agentState({ ipvs: { ...agentState().ipvs, inSync: false, error: 'no ip_vs' } }),
    ],
    ['the VRRP process is not responding', agentState({ vrrp: { ...agentState().vrrp, alive: false } })],
    ['check http 10.77.1.21:80 / has no result yet', unknownFor(9_999)],
    ['has not started', vrrp({ state: 'INIT' })],
    ['has not started', vrrp({ name: 'other' })],
    [
      'receives no advertisements from a MASTER and is waiting for the first check results',
      vrrp({ state: 'BACKUP', waitingFor: 'the first check results' }),
    ],
  ])('not yet: %s', (why, state) => {
    expect(check(state)).toMatchObject({ ready: false, final: false, why: expect.stringContaining(why) });
  });

  const owners = [{ address: '10.77.1.100', interface: 'eth1', mac: '02:00:00:00:00:99' }];
  const cause = '10.77.1.100 on eth1 is in use by 02:00:00:00:00:99, which is not a director';
  const inUse = (sinceMs: number) => vrrp({ state: 'FAULT', cause, owners, since: agentState().at - sinceMs });

  it('not while another host uses the VIP, which becomes final after 10 s', () => {
    const why = 'cannot take a VIP of public: 10.77.1.100 is in use by 02:00:00:00:00:99';
    const hints = [expect.stringContaining('remove the address from the host with that MAC')];
    expect(check(inUse(9_999))).toEqual({ ready: false, final: false, why, hints });
    expect(check(inUse(10_000))).toEqual({ ready: false, final: true, why, hints });
  });

  it('while a new member of a sync group waits for the MASTER of that group', () => {
    const nat = buildDesiredHosts(loadExampleTopology('nat'))[0]!;
    const withMaster = (master: string | null) => {
      const [outside, inside] = nat.director!.instances.map(({ name }) =>
        instanceState({ name, state: 'BACKUP', master: null }),
      );
      return agentState({ vrrp: { ...agentState().vrrp, instances: [{ ...outside!, master }, inside!] } });
    };
    expect([check(withMaster('10.77.1.12'), nat).ready, check(withMaster(null), nat).ready]).toEqual([true, false]);
  });

  it('never after the agent has rolled back to its last good configuration', () => {
    const state = agentState({ config: { hash: 'old', generation: 2, error: 'generation 3 was rolled back: x' } });
    expect(check(state)).toEqual({ ready: false, final: true, why: expect.stringContaining('rolled back: x') });
  });

  it('without IPVS and VRRP if the topology configures neither', () => {
    const wanted = { ...lb1, director: { ...lb1.director!, usesIpvs: false, instances: [] } };
    const state = agentState({
      vrrp: { ...agentState().vrrp, alive: false, instances: [] },
      ipvs: { ...agentState().ipvs, inSync: false },
    });
    expect(check(state, wanted)).toEqual({ ready: true });
  });
});
