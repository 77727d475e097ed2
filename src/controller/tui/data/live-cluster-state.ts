/** The live cluster data of `lvsctl top`: each director's latest state and its arrival time. Does no I/O. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { isSilentForPeers } from '../../../model/status/announced-traffic.ts';
import { listLeasedVips } from '../../../model/status/announcements.ts';
import { HISTORY_MS } from '../../../model/status/director-load.ts';
import { type DirectorView, listReadStates, type UnreadDirector } from '../../../model/status/director-view.ts';
import type { ConnectionCounts } from '../../../model/status/drain.ts';
import type { AgentEvent } from '../../../model/status/event.ts';
import { findExternalVipHolders, listExternalVips } from '../../../model/status/external-vips.ts';
import type { HistorySample } from '../../../model/status/load-state.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import { addEvent, type ClusterEvent } from './cluster-events.ts';
import { advanceHistory, cloneHistory, type RateHistory } from './rate-history.ts';
import { appendSample, NO_TRAFFIC_HISTORY, sumTraffic, type TrafficHistory } from './traffic-history.ts';

export interface LiveDirector {
  readonly name: string;
  /** The latest state that the director reported, which may be stale. Null until the first report arrives. */
  readonly state: AgentState | null;
  /** When `state` arrived, in monotonic milliseconds. */
  readonly updatedMs: number;
  /** Why the director is not responding. null if it responds or is still connecting. */
  readonly silence: string | null;
  readonly foreign: UnreadDirector['foreign'];
  readonly history: RateHistory;
  /** The agent's own record of the last hour, oldest first. */
  readonly samples: readonly HistorySample[];
}

export interface LiveCluster {
  readonly name: string;
  readonly directors: readonly LiveDirector[];
  /** The recent events of all directors, oldest first. */
  readonly events: readonly ClusterEvent[];
  /** The result of the latest state verification, or null before the first one. */
  readonly findings: readonly Problem[] | null;
  readonly traffic: TrafficHistory;
  /**
   * The most rows that the IPVS table has had, in all and in one service. The layout uses these numbers, so that it
   * stays as it is when a failed realserver leaves the table.
   */
  readonly extent: { readonly rows: number; readonly realservers: number };
}

export interface Problem {
  /** `failing`: clients are not served. `degraded`: something needs attention. `unknown`: a result is missing. */
  readonly severity: 'failing' | 'degraded' | 'unknown';
  readonly text: string;
}

export type ClusterUpdate =
  | { readonly type: 'state'; readonly director: string; readonly state: AgentState }
  | { readonly type: 'silent'; readonly view: UnreadDirector }
  | { readonly type: 'samples'; readonly director: string; readonly samples: readonly HistorySample[] }
  | { readonly type: 'event'; readonly event: AgentEvent };

/** The status text of a director that has not sent its first state yet. */
export const CONNECTING = 'connecting';
/** The start of the status text of a director whose state at an earlier moment is unknown. That is no fault. */
export const NO_RECORD = 'no record of this moment: ';

export function createLiveCluster(name: string, directors: readonly string[]): LiveCluster {
  const initial = { state: null, updatedMs: 0, silence: null, foreign: undefined, samples: [] };
  return {
    name,
    directors: directors.map((director) => ({ name: director, ...initial, history: new Map() })),
    events: [],
    findings: null,
    traffic: NO_TRAFFIC_HISTORY,
    extent: { rows: 0, realservers: 0 },
  };
}

/**
 * Copies the cluster data, so that the display can show it unchanged while paused. The rate history must be cloned,
 * because updates modify it in place.
 */
export function cloneCluster(cluster: LiveCluster): LiveCluster {
  return {
    ...cluster,
    directors: cluster.directors.map((director) => ({ ...director, history: cloneHistory(director.history) })),
  };
}

export function updateCluster(cluster: LiveCluster, update: ClusterUpdate, nowMs: number): LiveCluster {
  if (update.type === 'event') return { ...cluster, events: addEvent(cluster.events, update.event) };
  const name = update.type === 'silent' ? update.view.director : update.director;
  const directors = cluster.directors.map((director) =>
    director.name === name ? updateDirector(director, update, nowMs) : director,
  );
  const extent = update.type === 'state' ? growExtent(cluster.extent, update.state) : cluster.extent;
  return { ...cluster, directors, extent };
}

function growExtent({ rows, realservers }: LiveCluster['extent'], { ipvs }: AgentState): LiveCluster['extent'] {
  const counts = ipvs.services.map(({ destinations }) => destinations.length);
  return {
    rows: Math.max(
      rows,
      counts.reduce((sum, count) => sum + count + 1, 0),
    ),
    realservers: counts.reduce((most, count) => Math.max(most, count), realservers),
  };
}

/** Adds the current traffic to the history, at most once per second. */
export function recordTraffic(cluster: LiveCluster, nowMs: number, everyMs: number): LiveCluster {
  const second = Math.floor(nowMs / 1_000);
  const { traffic, directors } = cluster;
  // The graph starts when every director has either responded or failed.
  const isConnecting = directors.some(({ state, silence, foreign }) => state === null && silence === null && !foreign);
  const isKnown = isServingKnown(cluster, nowMs, everyMs);
  if (second <= traffic.second || (isConnecting && !isKnown)) return cluster;
  const sample = isKnown ? sumTraffic(listCurrentStates(cluster, nowMs, everyMs)) : null;
  return { ...cluster, traffic: appendSample(traffic, second, sample) };
}

function updateDirector(
  liveDirector: LiveDirector,
  update: Exclude<ClusterUpdate, { type: 'event' }>,
  nowMs: number,
): LiveDirector {
  if (update.type === 'samples') {
    const [first, last] = [update.samples[0]?.at ?? Number.POSITIVE_INFINITY, update.samples.at(-1)?.at ?? 0];
    // The older samples stay, because an agent that has crashed no longer has them.
    const kept = liveDirector.samples.filter(({ at }) => at < first && at >= last - HISTORY_MS);
    return { ...liveDirector, samples: [...kept, ...update.samples] };
  }
  if (update.type === 'silent') {
    const { silence, foreign } = update.view;
    // Escape control characters in the error text, because the text may quote a malformed response.
    return {
      ...liveDirector,
      silence: foreign ? null : escapeControlChars(silence.replaceAll(/\s+/g, ' ')),
      foreign,
    };
  }
  const { state } = update;
  const history = advanceHistory(liveDirector.history, state);
  return { ...liveDirector, state, updatedMs: nowMs, silence: null, foreign: undefined, history };
}

/**
 * A director's data counts as stale when an update is overdue by this many milliseconds. The value is small enough that
 * a missing update becomes visible within a second.
 */
const STALE_GRACE_MS = 750;

/**
 * Returns the age of a director's data in milliseconds if the data is stale. Returns null if the data is current, and
 * Infinity if no state has arrived yet.
 */
export function getStaleAge(
  { state, silence, updatedMs }: LiveDirector,
  nowMs: number,
  everyMs: number,
): number | null {
  if (state === null) return Number.POSITIVE_INFINITY;
  const age = nowMs - updatedMs;
  return silence !== null || age > everyMs + STALE_GRACE_MS ? age : null;
}

/** Returns a text that changes whenever the data of a director becomes stale or current. */
export function getStaleFlags({ directors }: LiveCluster, nowMs: number, everyMs: number): string {
  return directors.map((director) => getStaleAge(director, nowMs, everyMs) !== null).join();
}

export function listCurrentStates(cluster: LiveCluster, nowMs: number, everyMs: number): AgentState[] {
  return listReadStates(toDirectorViews(cluster, nowMs, everyMs));
}

/** Whether there is current data about all traffic: every director responds, or those that respond hold every VIP. */
export function isServingKnown(cluster: LiveCluster, nowMs: number, everyMs: number): boolean {
  const current = listCurrentStates(cluster, nowMs, everyMs);
  if (current.length === cluster.directors.length) return true;
  const known = cluster.directors.flatMap(({ state }) => state ?? []);
  const masters = current.flatMap(({ vrrp }) => vrrp.instances.filter(({ state }) => state === 'MASTER'));
  const leased = new Set(current.flatMap(listLeasedVips));
  const areOthersDown = cluster.directors.every(
    (one) => getStaleAge(one, nowMs, everyMs) === null || isSilentForPeers(one.name, current),
  );
  const held = [
    ...known.flatMap(({ vrrp }) => vrrp.instances.map(({ name }) => masters.some((master) => master.name === name))),
    ...listExternalVips(known).map((vip) => findExternalVipHolders(current, vip).length > 0),
    // A director that does not respond to lvsctl still gets its share of an announced VIP, unless it is down.
    ...known.flatMap(listLeasedVips).map((vip) => areOthersDown && leased.has(vip)),
  ];
  return held.length > 0 && held.every(Boolean);
}

/** Returns the time of the newest state, in epoch milliseconds on the directors' clocks, or 0 if there is none. */
export function getClusterTime({ directors }: LiveCluster): number {
  return Math.max(0, ...directors.map(({ state }) => state?.at ?? 0));
}

/**
 * Converts the live data of `lvsctl top` to the input format of the `lvsctl status` code: one object per director. If a
 * director's status report is overdue, `state` is null.
 */
export function toDirectorViews({ directors }: LiveCluster, nowMs: number, everyMs: number): DirectorView[] {
  return directors.map((liveDirector) => {
    const { name: director, state, silence, foreign } = liveDirector;
    if (foreign !== undefined) return { director, silence: `it runs ${foreign.program}`, foreign };
    const age = getStaleAge(liveDirector, nowMs, everyMs);
    if (age === null && state !== null) return { director, state };
    return { director, silence: silence ?? (state === null ? CONNECTING : 'no response') };
  });
}

/** Formats counts as `3 active, 12 inactive connections`. */
export function formatConnectionCounts({ active, inactive, persistent }: ConnectionCounts): string {
  const parts = [`${active} active`, `${inactive} inactive`, ...(persistent > 0 ? [`${persistent} persistent`] : [])];
  return `${parts.join(', ')} connections`;
}

export function hasNoServices({ directors }: LiveCluster): boolean {
  const states = directors.flatMap(({ state }) => state ?? []);
  const hasVips = states.some(({ vrrp, bgp }) => vrrp.instances.length > 0 || bgp !== undefined);
  return hasVips && states.every(({ ipvs, waiting }) => ipvs.services.length === 0 && waiting === undefined);
}
