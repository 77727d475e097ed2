import { describe, expect, it } from 'vitest';
import { agentState as agentStateSchema, type InstanceState } from '../../../src/model/status/agent-state.ts';
import { agentState, instanceState } from '../../controller/host/facts/agent-state-fixture.ts';
import { collectClusterAlarms } from './cluster-alarms.ts';

const [LB1, LB2] = ['10.77.1.11', '10.77.1.12'];
const { at } = agentState();

function view(director: string, change: Partial<InstanceState>) {
  const instances = [instanceState({ since: at - 60_000, lastAdvert: null, lastDropped: {}, ...change })];
  return { director, state: agentState({ director, vrrp: { ...agentState().vrrp, instances } }), silence: null };
}
const alarm = (first: Partial<InstanceState>, second: Partial<InstanceState>) => [
  ...collectClusterAlarms([view('lb1', { source: LB1, ...first }), view('lb2', { source: LB2, ...second })]),
];
const advertFrom = (source: string, agoMs = 500) => ({ source, priority: 100, at: at - agoMs });

describe('two MASTERs of one instance', () => {
  const network = 'check the network and the firewalls between them (IP protocol 112)';

  it.each<[string, Partial<InstanceState>, Partial<InstanceState>, string]>([
    [
      'are explained when neither receives advertisements',
      {},
      {},
      `lb1 receives no advertisements from lb2, lb2 receives no advertisements from lb1; ${network}`,
    ],
    [
      'are explained when one receives advertisements and the other drops them',
      { lastAdvert: advertFrom(LB2) },
      { lastDropped: { checksum: advertFrom(LB1), ttl: advertFrom('10.77.1.13') } },
      'lb1 receives advertisements from lb2 (priority 100), lb2 drops advertisements from lb1 (checksum); compare their configurations with lvsctl plan',
    ],
    [
      'are explained when one receives nothing and the other drops advertisements',
      {},
      { lastDropped: { password: advertFrom(LB1) } },
      `lb1 receives no advertisements from lb2, lb2 drops advertisements from lb1 (password); compare their configurations with lvsctl plan, then ${network}`,
    ],
    [
      'are explained without old or unrelated advertisements',
      { lastAdvert: advertFrom(LB2, 60_000), lastDropped: { ttl: advertFrom(LB2, 60_000) } },
      { lastAdvert: advertFrom('10.77.1.13') },
      `lb1 receives no advertisements from lb2, lb2 receives no advertisements from lb1; ${network}`,
    ],
    [
      'are explained as temporary when both receive advertisements',
      { lastAdvert: advertFrom(LB2) },
      { lastAdvert: advertFrom(LB1), since: at - 400 },
      'lb1 receives advertisements from lb2 (priority 100), lb2 receives advertisements from lb1 (priority 100); lb2 has just become MASTER, so this may be temporary: check again; this should resolve with the next advertisement',
    ],
  ])('%s', (_name, first, second, text) => {
    expect(alarm(first, second)).toEqual([`public has 2 MASTERs: lb1 and lb2; ${text}`]);
  });

  it('are also reported for older agents that do not track received advertisements', () => {
    const { source: _source, lastAdvert: _advert, lastDropped: _dropped, ...older } = instanceState();
    const states = ['lb1', 'lb2'].map((director) => {
      const vrrp = { ...agentState().vrrp, instances: [older] };
      return { director, state: agentStateSchema.parse(agentState({ director, vrrp })), silence: null };
    });
    expect(collectClusterAlarms(states)).toEqual([`public has 2 MASTERs: lb1 and lb2; ${network}`]);
  });
});
