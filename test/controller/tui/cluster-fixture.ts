/** A cluster of any size as its directors would tell it, and a screen on which it is looked at. */

import { clusterAfter, type LiveCluster, newCluster } from '../../../src/controller/tui/data/live-cluster.ts';
import { themeFor } from '../../../src/controller/tui/layout/theme.ts';
import type { Model } from '../../../src/controller/tui/state/model.ts';
import { Store } from '../../../src/controller/tui/state/store.ts';
import { FIRST, initialUi, type Kept } from '../../../src/controller/tui/state/ui-state.ts';
import type { AgentState, DestinationState, ServiceState } from '../../../src/model/status/agent-state.ts';
import { agentState, instanceState } from '../host/facts/agent-state-fixture.ts';

export interface Size {
  readonly services: number;
  readonly realservers: number;
}

const AT = 1_795_253_965_000;

/** @param second - counts up: connections grow by it */
export function stateOf(director: string, { services, realservers }: Size, second = 0): AgentState {
  const isMaster = director === 'lb1';
  const instance = instanceState(
    isMaster ? {} : { state: 'BACKUP', priority: 100, basePriority: 100, cause: 'started' },
  );
  const all = Array.from({ length: services }, (_, index) => serviceOf(index, realservers, isMaster ? second : 0));
  return agentState({
    director,
    at: AT + 1_000 * second,
    vrrp: { ...agentState().vrrp, instances: [instance] },
    ipvs: { inSync: true, error: null, leaving: [], services: all },
    checks: all.flatMap(({ name, destinations }) =>
      destinations.map((one) => ({
        service: name ?? '',
        realserver: one.name ?? '',
        check: `tcp ${one.address}:80`,
        verdict: 'up' as const,
        since: AT - 60_000,
        lastError: null,
        latencyMs: 0.7,
      })),
    ),
  });
}

function trafficOf(connections: number) {
  return { connections, inPackets: 7 * connections, outPackets: 0, inBytes: 900 * connections, outBytes: 0 };
}

function serviceOf(index: number, realservers: number, second: number): ServiceState {
  const destinations = Array.from({ length: realservers }, (_, place): DestinationState => {
    const connections = second * (place + 1);
    return {
      name: `web${place + 1}`,
      address: `10.77.${2 + (index >> 8)}.${place + 1}`,
      port: 80,
      forward: 'dr',
      weight: 1,
      active: place,
      inactive: 10 * place,
      persistent: 0,
      ...trafficOf(connections),
      ...(second > 0 && { rates: trafficOf(place + 1) }),
    };
  });
  const identity = { protocol: 'tcp', address: '10.77.1.100', port: 80 + index, mark: null } as const;
  return {
    name: index === 0 ? 'http' : `s${index}`,
    ...identity,
    scheduler: 'wrr',
    flags: [],
    persistenceMs: 0,
    destinations,
  };
}

export function clusterOf(size: Size, seconds = 1): LiveCluster {
  let cluster = newCluster('shop', ['lb1', 'lb2']);
  for (let second = 0; second <= seconds; second++)
    for (const director of ['lb1', 'lb2'])
      cluster = clusterAfter(
        cluster,
        { type: 'state', director, state: stateOf(director, size, second) },
        1_000 * second,
      );
  return cluster;
}

export function modelOf(cluster: LiveCluster, change: Partial<Model> = {}, kept: Kept = FIRST): Model {
  const heardMs = Math.max(...cluster.directors.map((one) => one.heardMs));
  return {
    cluster,
    ui: initialUi(kept),
    nowMs: heardMs,
    connections: null,
    runs: [],
    isReadonly: false,
    theme: themeFor({ color: false, ascii: false }),
    ...change,
  };
}

/** Its clock stands still. */
export function storeOf(cluster: LiveCluster, change: Partial<Model> = {}): Store {
  const model = modelOf(cluster, change);
  return new Store(model, () => model.nowMs);
}
