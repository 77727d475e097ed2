/** What is known of a cluster while it is watched: each director's last state and when it was heard. Pure. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import type { ConnectionCounts } from '../../../model/status/drain.ts';
import type { AgentEvent } from '../../../model/status/event.ts';
import { collectClusterAlarms, type DirectorView } from '../../../model/status/status-tables.ts';
import { escapeControlChars } from '../../output/escape-control.ts';
import { advanceHistory, cloneHistory, type RateHistory } from './rate-history.ts';

export interface LiveDirector {
  readonly name: string;
  /** The last one, however old; null: none yet. */
  readonly state: AgentState | null;
  /** When `state` came, ms of a monotonic clock. */
  readonly heardMs: number;
  /** Why nothing is heard; null: it is, or it is being connected. */
  readonly silence: string | null;
  readonly foreign: DirectorView['foreign'];
  readonly history: RateHistory;
}

export interface LiveCluster {
  readonly name: string;
  readonly directors: readonly LiveDirector[];
  /** The newest last. */
  readonly events: readonly AgentEvent[];
}

/** The same as what a live source tells (src/controller/cluster/live-director.ts). */
export type ClusterUpdate =
  | { readonly type: 'state'; readonly director: string; readonly state: AgentState }
  | { readonly type: 'silent'; readonly view: DirectorView }
  | { readonly type: 'event'; readonly event: AgentEvent };

const MAX_EVENTS = 2_000;

export function createLiveCluster(name: string, directors: readonly string[]): LiveCluster {
  const initial = { state: null, heardMs: 0, silence: null, foreign: undefined };
  return {
    name,
    directors: directors.map((director) => ({ name: director, ...initial, history: new Map() })),
    events: [],
  };
}

/** To be looked at while the other goes on. */
export function cloneCluster(cluster: LiveCluster): LiveCluster {
  return {
    ...cluster,
    directors: cluster.directors.map((director) => ({ ...director, history: cloneHistory(director.history) })),
  };
}

export function updateCluster(cluster: LiveCluster, update: ClusterUpdate, nowMs: number): LiveCluster {
  if (update.type === 'event') return { ...cluster, events: insertEvent(cluster.events, update.event) };
  const name = update.type === 'state' ? update.director : update.view.director;
  const directors = cluster.directors.map((director) =>
    director.name === name ? updateDirector(director, update, nowMs) : director,
  );
  return { ...cluster, directors };
}

function updateDirector(
  liveDirector: LiveDirector,
  update: Exclude<ClusterUpdate, { type: 'event' }>,
  nowMs: number,
): LiveDirector {
  if (update.type === 'silent') {
    const { silence, foreign } = update.view;
    // it may quote whatever came in the place of an answer
    return {
      ...liveDirector,
      silence: silence === null ? null : escapeControlChars(silence.replaceAll(/\s+/g, ' ')),
      foreign,
    };
  }
  const { state } = update;
  const history = advanceHistory(liveDirector.history, state);
  return { ...liveDirector, state, heardMs: nowMs, silence: null, foreign: undefined, history };
}

/** In the order in which they happened: directors tell theirs one after the other. */
function insertEvent(events: readonly AgentEvent[], event: AgentEvent): AgentEvent[] {
  const index = events.findLastIndex(({ at }) => at <= event.at) + 1;
  return events.toSpliced(index, 0, event).slice(-MAX_EVENTS);
}

/** Longer than this without news beyond the interval, and what is shown of a director is old: seen before a second has passed. */
const STALE_GRACE_MS = 750;

/** ms since its last word, or null: it is as new as can be. Infinity: nothing was ever heard. */
export function getStaleAge({ state, silence, heardMs }: LiveDirector, nowMs: number, everyMs: number): number | null {
  if (state === null) return Number.POSITIVE_INFINITY;
  const age = nowMs - heardMs;
  return silence !== null || age > everyMs + STALE_GRACE_MS ? age : null;
}

/** As `status` would see it now: a director that is not heard has no state. */
export function toDirectorViews({ directors }: LiveCluster, nowMs: number, everyMs: number): DirectorView[] {
  return directors.map((liveDirector) => {
    const { name: director, state, silence, foreign } = liveDirector;
    if (foreign !== undefined) return { director, state: null, silence: null, foreign };
    const age = getStaleAge(liveDirector, nowMs, everyMs);
    if (age === null) return { director, state, silence: null };
    return { director, state: null, silence: silence ?? (state === null ? 'connecting' : 'no answer') };
  });
}

/** What is wrong, one sentence each, old data first; a director that is being connected for the first time is no alarm. */
export function listClusterAlarms(cluster: LiveCluster, nowMs: number, everyMs: number): string[] {
  const views = toDirectorViews(cluster, nowMs, everyMs);
  if (views.every(({ state, foreign }) => state === null && foreign === undefined))
    return views.flatMap(({ director, silence }) =>
      silence === null || silence === 'connecting'
        ? []
        : [silence.startsWith(director) ? silence : `${director}: ${silence}`],
    );
  return collectClusterAlarms(views).filter((alarm) => !alarm.endsWith(': connecting'));
}

/** `3 active, 12 inactive`. */
export function formatConnectionCounts({ active, inactive, persistent }: ConnectionCounts): string {
  const parts = [`${active} active`, `${inactive} inactive`, ...(persistent > 0 ? [`${persistent} persistent`] : [])];
  return `${parts.join(', ')} connections`;
}
