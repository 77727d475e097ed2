/**
 * Joins the traffic that `top` has seen with the agents' record of the time before, and divides it into the columns of
 * a graph. Does no I/O.
 */

import { hasCapability } from '../../../model/status/capabilities.ts';
import { HISTORY_MS, SAMPLE_INTERVAL_MS } from '../../../model/status/director-load.ts';
import type { HistorySample } from '../../../model/status/load-state.ts';
import { getMark, listIncidents } from './incidents.ts';
import { getClusterTime, type LiveCluster, type LiveDirector } from './live-cluster-state.ts';
import type { TrafficSample } from './traffic-history.ts';

export interface Timeline {
  /** The present cluster, even while the screen shows an earlier moment. */
  readonly cluster: LiveCluster;
  readonly at: number | null;
  readonly zoom: number | null;
}

export interface GraphColumn {
  /** The mean of the column's time. null if it is unknown. */
  readonly value: number | null;
  readonly mark: string | undefined;
  readonly isCursor: boolean;
}

/** The seconds in one column. Few different values keep the graph from changing all the time. */
const STEPS = [1, 2, 3, 5, 8, 10, 15, 20, 30, 45, 60, 90, 120, 180, 300];

export function keepsHistory({ state }: LiveDirector): boolean {
  return state !== null && hasCapability(state, 'history');
}

/** Says what `top` cannot show because of older agents, or returns null if there are none. */
export function describeOldAgents({ directors }: LiveCluster): string | null {
  const old = directors.filter((own) => own.state !== null && !keepsHistory(own));
  if (old.length === 0) return null;
  const names = old.map(({ name, state }) => `${name} (${state?.version})`).join(', ');
  return `The agent on ${names} is too old for the last hour, CPU, drops, table sizes and check loss. Run lvsctl apply to upgrade it.`;
}

/** Returns the earliest moment that an agent has recorded, on the directors' clock. */
export function getHistoryStart(cluster: LiveCluster): number {
  const now = getClusterTime(cluster);
  return Math.max(now - HISTORY_MS, Math.min(now, ...cluster.directors.flatMap(({ samples }) => samples[0]?.at ?? [])));
}

/** Returns at most `width` columns, oldest first. They end now, unless the cursor is further back. */
export function buildGraphColumns(
  { cluster, at, zoom }: Timeline,
  counter: keyof TrafficSample,
  width: number,
): { readonly columns: readonly GraphColumn[]; readonly step: number } {
  const { traffic, directors } = cluster;
  const [newest] = directors.toSorted((a, b) => (b.state?.at ?? 0) - (a.state?.at ?? 0));
  if (newest === undefined || traffic.samples.length === 0) return { columns: [], step: zoom ?? 1 };
  const toSecond = (time: number): number => Math.floor((time - getClockOffset(newest)) / 1_000);
  const recorded = directors.some(({ samples }) => samples.length > 0) ? [toSecond(getHistoryStart(cluster))] : [];
  const last = traffic.second;
  const first = Math.max(last - HISTORY_MS / 1_000, Math.min(last - traffic.samples.length + 1, ...recorded));
  const step = zoom ?? STEPS.find((seconds) => seconds * (width - 1) >= last - first) ?? 1;
  const toColumn = (second: number): number => Math.floor(Math.min(last, second) / step);
  const cursor = at === null ? null : toColumn(toSecond(at));
  const isCursorHidden = cursor !== null && cursor <= toColumn(last) - width;
  const end = isCursorHidden ? Math.max(cursor + Math.floor(width / 2), toColumn(first) + width - 1) : toColumn(last);
  const start = Math.max(toColumn(first), end - width + 1);
  const incidents = Map.groupBy(listIncidents(cluster), (incident) => toColumn(toSecond(incident.at)));
  const columns = Array.from({ length: end - start + 1 }, (_, index): GraphColumn => {
    const column = start + index;
    const values: number[] = [];
    // The agents' samples are five seconds apart, so a wide column does not need every second.
    for (let second = Math.min(last, (column + 1) * step - 1); second >= column * step; second -= step > 10 ? 5 : 1) {
      const sample = traffic.samples[traffic.samples.length - 1 - (last - second)] ?? findRecorded(directors, second);
      if (sample !== null) values.push(sample[counter]);
    }
    return {
      value: values.length === 0 ? null : values.reduce((sum, value) => sum + value, 0) / values.length,
      mark: getMark(incidents.get(column) ?? []),
      isCursor: column === cursor,
    };
  });
  return { columns, step };
}

/** Returns the director's clock minus the monotonic clock of `top`. */
function getClockOffset({ state, updatedMs }: LiveDirector): number {
  return (state?.at ?? 0) - updatedMs;
}

/** The traffic is known if the directors without a sample were down, or if the others held every VIP. */
function findRecorded(directors: readonly LiveDirector[], second: number): TrafficSample | null {
  const found = directors.flatMap((own) => findSample(own.samples, second * 1_000 + getClockOffset(own)) ?? []);
  const sum = (key: 'held' | keyof TrafficSample): number => found.reduce((all, sample) => all + sample[key], 0);
  const missing = directors.length - found.length;
  const isKnown = found.length > 0 && (sum('held') > 0.999 || found.every(({ silentPeers }) => silentPeers >= missing));
  return isKnown ? { connections: sum('connections'), bytes: sum('bytes') } : null;
}

/** Returns the first sample from this time on, unless it is so late that one is missing. */
function findSample(samples: readonly HistorySample[], at: number): HistorySample | undefined {
  let [low, high] = [0, samples.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((samples[middle]?.at ?? 0) < at) low = middle + 1;
    else high = middle;
  }
  const sample = samples[low];
  return sample !== undefined && sample.at - at <= 2 * SAMPLE_INTERVAL_MS ? sample : undefined;
}
