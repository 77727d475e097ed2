/** Builds an agent state with an IPVS table, for drain tests. */
import type { AgentState, DestinationState, ServiceState } from '../../../../src/model/status/agent-state.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';

export type Table = Readonly<Record<string, Readonly<Record<string, Partial<DestinationState>>>>>;

const ADDRESSES = { web1: '10.77.1.21', web2: '10.77.1.22', db1: '10.77.1.23' };

/** @param table - realservers by service; each defaults to weight 1 and no connections */
export function buildDrainState(director: string, table: Table, change: Partial<AgentState> = {}): AgentState {
  const services = Object.entries(table).map(([name, realservers]): ServiceState => {
    const listener = { protocol: 'tcp' as const, address: '10.77.1.100', port: 80, mark: null };
    const destinations = Object.entries(realservers).map(([one, more]): DestinationState => {
      const idle = { connections: 0, inPackets: 0, outPackets: 0, inBytes: 0, outBytes: 0 };
      const counts = { weight: 1, active: 0, inactive: 0, persistent: 0, ...idle };
      return { name: one, address: ADDRESSES[one] ?? '10.77.1.29', port: 80, forward: 'dr', ...counts, ...more };
    });
    return { name, ...listener, scheduler: 'wrr', flags: [], persistenceMs: 0, destinations };
  });
  return agentState({ director, ipvs: { ...agentState().ipvs, services }, ...change });
}
