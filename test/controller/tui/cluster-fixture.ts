/** Builds agent states, models and stores for a test cluster of any size. */

import { findProblems } from '../../../src/controller/commands/top/cluster-verifier.ts';
import {
  createLiveCluster,
  type LiveCluster,
  toDirectorViews,
  updateCluster,
} from '../../../src/controller/tui/data/live-cluster-state.ts';
import { createTheme } from '../../../src/controller/tui/layout/theme.ts';
import type { Model } from '../../../src/controller/tui/state/screen-model.ts';
import { Store } from '../../../src/controller/tui/state/store.ts';
import { createUiState, DEFAULT_PREFERENCES, type Preferences } from '../../../src/controller/tui/state/ui-state.ts';
import type { AgentState, DestinationState, ServiceState } from '../../../src/model/status/agent-state.ts';
import { agentState, instanceState } from '../host/facts/agent-state-fixture.ts';
import { loadConfig } from '../judge/verify/director-views.ts';

export interface Size {
  readonly services: number;
  readonly realservers: number;
}

const AT = 1_795_253_965_000;

/** @param second - elapsed seconds; the traffic counters grow with it */
export function createAgentState(director: string, { services, realservers }: Size, second = 0): AgentState {
  const isMaster = director === 'lb1';
  const instance = instanceState(
    isMaster ? {} : { state: 'BACKUP', priority: 100, basePriority: 100, cause: 'started' },
  );
  const all = Array.from({ length: services }, (_, index) => createService(index, realservers, isMaster ? second : 0));
  return agentState({
    director,
    at: AT + 1_000 * second,
    vrrp: { ...agentState().vrrp, instances: [instance] },
    ipvs: { inSync: true, error: null, leaving: [], services: all },
    checks: all.flatMap(({ name, destinations }) =>
      destinations.map((destination) => ({
        service: name ?? '',
        realserver: destination.name ?? '',
        check: `tcp ${destination.address}:80`,
        verdict: 'up' as const,
        since: AT - 60_000,
        lastError: null,
        latencyMs: 0.7,
      })),
    ),
  });
}

function createTraffic(connections: number) {
  return { connections, inPackets: 7 * connections, outPackets: 0, inBytes: 900 * connections, outBytes: 0 };
}

function createService(index: number, realservers: number, second: number): ServiceState {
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
      ...createTraffic(connections),
      ...(second > 0 && { rates: createTraffic(place + 1) }),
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

export function createCluster(size: Size, seconds = 1): LiveCluster {
  let cluster: LiveCluster = { ...createLiveCluster('shop', ['lb1', 'lb2']), findings: [] };
  for (let second = 0; second <= seconds; second++)
    for (const director of ['lb1', 'lb2'])
      cluster = updateCluster(
        cluster,
        { type: 'state', director, state: createAgentState(director, size, second) },
        1_000 * second,
      );
  return cluster;
}

/** Judges the reports of the directors without a topology. */
const EMPTY_CONFIG = { ...loadConfig(), instances: [], services: [] };
const findFixtureProblems = (views) => findProblems(EMPTY_CONFIG, views);

export function createModel(
  cluster: LiveCluster,
  change: Partial<Model> = {},
  kept: Preferences = DEFAULT_PREFERENCES,
): Model {
  const updatedMs = Math.max(...cluster.directors.map((director) => director.updatedMs));
  const views = toDirectorViews(cluster, change.nowMs ?? updatedMs, kept.everyMs);
  return {
    cluster: { ...cluster, findings: cluster.findings && findFixtureProblems(views) },
    ui: createUiState(kept),
    nowMs: updatedMs,
    connections: null,
    runs: [],
    past: null,
    output: null,
    plan: () => ({}),
    isReadonly: false,
    theme: createTheme({ color: false, ascii: false }),
    ...change,
  };
}

/** Creates a store with a frozen clock. */
export function createStore(cluster: LiveCluster, change: Partial<Model> = {}): Store {
  const model = createModel(cluster, change);
  return new Store(model, () => model.nowMs, findFixtureProblems);
}
