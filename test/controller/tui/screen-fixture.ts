/** The screen as text, after keys, of a cluster in which something is the matter. */

import { clusterAfter, type LiveCluster } from '../../../src/controller/tui/data/live-cluster.ts';
import { screenOf } from '../../../src/controller/tui/screen/screen.ts';
import type { Model } from '../../../src/controller/tui/state/model.ts';
import type { AgentState } from '../../../src/model/status/agent-state.ts';
import { clusterOf, stateOf, storeOf } from './cluster-fixture.ts';

export const ONE = { services: 1, realservers: 3 };

export function textOf(model: Model, columns = 100, rows = 24): string {
  const { header, tabs, body, footer } = screenOf(model, { columns, rows });
  return [...header, tabs, ...body, ...footer].map((line) => line.trimEnd()).join('\n');
}

/** As it is read, wherever its lines end. */
export function wordsOf(model: Model, columns: number, rows: number): string {
  return textOf(model, columns, rows).replaceAll(/\s+/g, ' ');
}

export function after(cluster: LiveCluster, ...keys: string[]): Model {
  const store = storeOf(cluster);
  store.press(keys, 10);
  return store.model();
}

/** One service of three realservers, of which both directors tell something else in their second second. */
export function clusterWith(change: (state: AgentState) => Partial<AgentState>): LiveCluster {
  return ['lb1', 'lb2'].reduce((cluster, director) => {
    const state = stateOf(director, ONE, 2);
    return clusterAfter(cluster, { type: 'state', director, state: { ...state, ...change(state) } }, 2_000);
  }, clusterOf(ONE));
}

export function weighing({ ipvs }: AgentState, weights: readonly number[]): Pick<AgentState, 'ipvs'> {
  const services = ipvs.services.map((service) => ({
    ...service,
    destinations: service.destinations.map((one, place) => ({ ...one, weight: weights[place] ?? 0 })),
  }));
  return { ipvs: { ...ipvs, services } };
}
