/** The total traffic of the cluster in each of the last seconds, for the traffic graphs. Does no I/O. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { HISTORY_MS } from '../../../model/status/director-load.ts';

/** Rates per second. `bytes` counts both directions. */
export interface TrafficSample {
  readonly connections: number;
  readonly bytes: number;
}

export interface TrafficHistory {
  /** The second of the newest sample, on the monotonic clock. */
  readonly second: number;
  /** One sample per second, oldest first. null means that the traffic in that second is unknown. */
  readonly samples: readonly (TrafficSample | null)[];
}

export const NO_TRAFFIC_HISTORY: TrafficHistory = { second: Number.NEGATIVE_INFINITY, samples: [] };

const MAX_SAMPLES = HISTORY_MS / 1_000;

/** Samples are taken at repaints, which can be up to this far apart. A longer gap means that top was suspended. */
const MAX_BRIDGED_SECONDS = 2;

/**
 * Adds up the rates of the directors. Unlike connection counts, rates are not copied by connection sync: a director
 * counts only the packets that it forwards.
 */
export function sumTraffic(states: readonly AgentState[]): TrafficSample {
  let [connections, bytes] = [0, 0];
  for (const { destinations } of states.flatMap(({ ipvs }) => ipvs.services))
    for (const { rates } of destinations) {
      if (rates === undefined) continue;
      connections += rates.connections;
      bytes += rates.inBytes + rates.outBytes;
    }
  return { connections, bytes };
}

export function appendSample(history: TrafficHistory, second: number, sample: TrafficSample | null): TrafficHistory {
  const { samples } = history;
  const missed = samples.length === 0 ? 0 : Math.min(MAX_SAMPLES, second - history.second - 1);
  const gap = Array.from({ length: missed }, () => (missed <= MAX_BRIDGED_SECONDS ? sample : null));
  return { second, samples: [...samples, ...gap, sample].slice(-MAX_SAMPLES) };
}
