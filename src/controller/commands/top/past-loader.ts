/** Fetches the directors' states of the earlier moment that the operator has chosen. */

import type { AgentState, ServiceState } from '../../../model/status/agent-state.ts';
import { parseAgentState } from '../../../model/status/parse-state.ts';
import { AgentClient } from '../../reach/agent-client/client.ts';
import type { LiveDirector } from '../../reach/director-state-stream.ts';
import {
  getClusterTime,
  getStaleAge,
  type LiveCluster,
  NO_RECORD,
  toDirectorViews,
} from '../../tui/data/live-cluster-state.ts';
import { getServiceId } from '../../tui/data/rate-history.ts';
import type { Store, Verifier } from '../../tui/state/store.ts';

/** The state of a large cluster can be a few seconds late. */
const SILENT_MS = 5_000;
const NO_ANSWER = 'it does not respond now';

/** @returns the function that ends the loading */
export function startPastLoader(store: Store, directors: readonly LiveDirector[], verify: Verifier): () => void {
  let isLoading = false;
  // One moment is loaded at a time, so a held key skips those in between.
  const load = async (): Promise<void> => {
    const { ui, past, cluster: live, nowMs } = store.model();
    const { at } = ui;
    if (at === null && past !== null) store.set({ past: null });
    if (at === null || at === past?.at || isLoading) return;
    isLoading = true;
    // A request to a silent director would delay the others until its timeout.
    const isAnswering = ({ name }: LiveDirector): boolean =>
      live.directors.some((own) => own.name === name && (getStaleAge(own, nowMs, ui.everyMs) ?? 0) < SILENT_MS);
    const states = new Map(
      await Promise.all(
        directors.filter(isAnswering).map(async (own) => [own.name, await fetchState(own, at)] as const),
      ),
    );
    isLoading = false;
    const cluster = buildPastCluster(store.model().cluster, states, at);
    store.set({ past: { at, cluster: { ...cluster, findings: verify(toDirectorViews(cluster, 0, ui.everyMs)) } } });
  };
  return store.subscribe(() => void load());
}

/** Returns the state, or the reason why there is none. */
async function fetchState({ name, connection }: LiveDirector, at: number): Promise<AgentState | string> {
  if (connection === null) return NO_ANSWER;
  try {
    const { status, json } = await new AgentClient(name, connection).request('GET', `/v1/history/state?at=${at}`);
    if (status === 404) return 'its agent did not run, has crashed since, or is too old';
    return parseAgentState(json).data ?? 'its answer is unreadable';
  } catch (error) {
    return (error as Error).message;
  }
}

function buildPastCluster(
  live: LiveCluster,
  states: ReadonlyMap<string, AgentState | string>,
  at: number,
): LiveCluster {
  const services = live.directors.flatMap(({ state }) => state?.ipvs.services.map(getServiceId) ?? []);
  const order = new Map([...new Set(services)].map((id, index) => [id, index]));
  const directors = live.directors.map((director) => {
    const found = states.get(director.name) ?? NO_ANSWER;
    const known =
      typeof found === 'string'
        ? { state: null, silence: `${NO_RECORD}${found}` }
        : { state: sortServices(found, order), silence: null };
    const samples = director.samples.filter((sample) => sample.at <= (known.state?.at ?? at));
    return { ...director, ...known, samples, updatedMs: 0, foreign: undefined, history: new Map() };
  });
  const until = Math.max(at, getClusterTime({ ...live, directors }));
  return { ...live, directors, events: live.events.filter((event) => event.at <= until) };
}

/** Each kernel has its own order, and the rows should stay in their places. */
function sortServices(state: AgentState, order: ReadonlyMap<string, number>): AgentState {
  const getPlace = (service: ServiceState): number => order.get(getServiceId(service)) ?? order.size;
  const services = state.ipvs.services.toSorted((a, b) => getPlace(a) - getPlace(b));
  return { ...state, ipvs: { ...state.ipvs, services } };
}
