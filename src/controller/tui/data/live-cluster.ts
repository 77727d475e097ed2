/** What is known of a cluster while it is watched: each director's last state and when it was heard. Pure. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import type { Counts } from '../../../model/status/drain.ts';
import type { AgentEvent } from '../../../model/status/event.ts';
import { alarmsOf, type DirectorView } from '../../../model/status/status-tables.ts';
import { printable } from '../../output/escape-control.ts';
import { type History, historyAfter, historyNow } from './rate-history.ts';

export interface LiveDirector {
  readonly name: string;
  /** The last one, however old; null: none yet. */
  readonly state: AgentState | null;
  /** When `state` came, ms of a monotonic clock. */
  readonly heardMs: number;
  /** Why nothing is heard; null: it is, or it is being connected. */
  readonly silence: string | null;
  readonly foreign: DirectorView['foreign'];
  readonly history: History;
}

export interface LiveCluster {
  readonly name: string;
  readonly directors: readonly LiveDirector[];
  /** The newest last. */
  readonly events: readonly AgentEvent[];
}

/** The same as what a live source tells (src/controller/cluster/live-director.ts). */
export type News =
  | { readonly type: 'state'; readonly director: string; readonly state: AgentState }
  | { readonly type: 'silent'; readonly view: DirectorView }
  | { readonly type: 'event'; readonly event: AgentEvent };

const KEPT_EVENTS = 2_000;

export function newCluster(name: string, directors: readonly string[]): LiveCluster {
  const unheard = { state: null, heardMs: 0, silence: null, foreign: undefined };
  return { name, directors: directors.map((one) => ({ name: one, ...unheard, history: new Map() })), events: [] };
}

/** To be looked at while the other goes on. */
export function stillOf(cluster: LiveCluster): LiveCluster {
  return { ...cluster, directors: cluster.directors.map((one) => ({ ...one, history: historyNow(one.history) })) };
}

export function clusterAfter(cluster: LiveCluster, news: News, nowMs: number): LiveCluster {
  if (news.type === 'event') return { ...cluster, events: eventsWith(cluster.events, news.event) };
  const name = news.type === 'state' ? news.director : news.view.director;
  const directors = cluster.directors.map((one) => (one.name === name ? directorAfter(one, news, nowMs) : one));
  return { ...cluster, directors };
}

function directorAfter(one: LiveDirector, news: Exclude<News, { type: 'event' }>, nowMs: number): LiveDirector {
  if (news.type === 'silent') {
    const { silence, foreign } = news.view;
    // it may quote whatever came in the place of an answer
    return { ...one, silence: silence === null ? null : printable(silence.replaceAll(/\s+/g, ' ')), foreign };
  }
  const { state } = news;
  const history = historyAfter(one.history, state);
  return { ...one, state, heardMs: nowMs, silence: null, foreign: undefined, history };
}

/** In the order in which they happened: directors tell theirs one after the other. */
function eventsWith(events: readonly AgentEvent[], event: AgentEvent): AgentEvent[] {
  const place = events.findLastIndex(({ at }) => at <= event.at) + 1;
  return events.toSpliced(place, 0, event).slice(-KEPT_EVENTS);
}

/** Longer than this without news beyond the interval, and what is shown of a director is old: seen before a second has passed. */
const LATE_MS = 750;

/** ms since its last word, or null: it is as new as can be. Infinity: nothing was ever heard. */
export function ageOf({ state, silence, heardMs }: LiveDirector, nowMs: number, everyMs: number): number | null {
  if (state === null) return Number.POSITIVE_INFINITY;
  const age = nowMs - heardMs;
  return silence !== null || age > everyMs + LATE_MS ? age : null;
}

/** As `status` would see it now: a director that is not heard has no state. */
export function viewsOf({ directors }: LiveCluster, nowMs: number, everyMs: number): DirectorView[] {
  return directors.map((one) => {
    const { name: director, state, silence, foreign } = one;
    if (foreign !== undefined) return { director, state: null, silence: null, foreign };
    const age = ageOf(one, nowMs, everyMs);
    if (age === null) return { director, state, silence: null };
    return { director, state: null, silence: silence ?? (state === null ? 'connecting' : 'no answer') };
  });
}

/** What is wrong, one sentence each, old data first; a director that is being connected for the first time is no alarm. */
export function alarmsIn(cluster: LiveCluster, nowMs: number, everyMs: number): string[] {
  const views = viewsOf(cluster, nowMs, everyMs);
  if (views.every(({ state, foreign }) => state === null && foreign === undefined))
    return views.flatMap(({ director, silence }) =>
      silence === null || silence === 'connecting'
        ? []
        : [silence.startsWith(director) ? silence : `${director}: ${silence}`],
    );
  return alarmsOf(views).filter((alarm) => !alarm.endsWith(': connecting'));
}

/** `3 active, 12 inactive`. */
export function connectionText({ active, inactive, persistent }: Counts): string {
  const parts = [`${active} active`, `${inactive} inactive`, ...(persistent > 0 ? [`${persistent} persistent`] : [])];
  return `${parts.join(', ')} connections`;
}
