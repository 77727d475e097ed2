/** Recent connection rates of every service and realserver, for sparklines. */
import type { AgentState, ServiceState } from '../../../model/status/agent-state.ts';

/** The number of connection rate samples that are kept for each service or destination. */
export const HISTORY_LENGTH = 24;

/**
 * The recent connection rates of each service, keyed by service ID. Each array holds {@link HISTORY_LENGTH} values for
 * the service, followed by the same number of values for each destination. In each block of values, the oldest comes
 * first.
 */
export type RateHistory = Map<string, Float32Array>;

export function getServiceId({ protocol, address, port, mark }: ServiceState): string {
  return mark === null ? `${protocol} ${address} ${port}` : `${protocol} ${mark}`;
}

/** Returns a deep copy of the history, which later calls to {@link advanceHistory} on the original do not affect. */
export function cloneHistory(history: RateHistory): RateHistory {
  return new Map([...history].map(([key, values]) => [key, values.slice()]));
}

/**
 * Appends the current connection rate of every service and destination to the history. The history is modified in
 * place, to avoid copying thousands of arrays.
 */
export function advanceHistory(history: RateHistory, now: AgentState): RateHistory {
  const { services } = now.ipvs;
  for (const service of services) {
    const key = getServiceId(service);
    const rows = service.destinations.length + 1;
    const known = history.get(key);
    const samples = known?.length === rows * HISTORY_LENGTH ? known : new Float32Array(rows * HISTORY_LENGTH);
    if (samples !== known) history.set(key, samples);
    samples.copyWithin(0, 1);
    addRates(samples, service);
  }
  if (history.size > services.length) pruneRemovedServices(history, services);
  return history;
}

/** Stores the current connection rates of a service and its destinations as their newest samples. */
function addRates(samples: Float32Array, { destinations }: ServiceState): void {
  let sum = 0;
  destinations.forEach((destination, index) => {
    const rate = destination.rates?.connections ?? 0;
    samples[(index + 2) * HISTORY_LENGTH - 1] = rate;
    sum += rate;
  });
  samples[HISTORY_LENGTH - 1] = sum;
}

function pruneRemovedServices(history: RateHistory, services: readonly ServiceState[]): void {
  const known = new Set(services.map(getServiceId));
  for (const key of history.keys()) if (!known.has(key)) history.delete(key);
}

/**
 * Returns the recent connection rates of a service or of one of its destinations, oldest first.
 * @param row - 0 for the service, or n for its n-th destination
 */
export function getTrend(history: RateHistory, service: ServiceState, row: number): Float32Array {
  return (
    history.get(getServiceId(service))?.subarray(row * HISTORY_LENGTH, (row + 1) * HISTORY_LENGTH) ??
    new Float32Array(0)
  );
}
