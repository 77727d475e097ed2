/** New connections a second of every service and realserver over the last while, for sparklines. */
import type { AgentState, ServiceState } from '../../../model/status/agent-state.ts';

/** Values that are kept of each. */
export const HISTORY_LENGTH = 24;

/** By {@link serviceId}: of the service and then of each destination {@link KEPT} values, the newest last. */
export type RateHistory = Map<string, Float32Array>;

/** One text for one kernel service. */
export function getServiceId({ protocol, address, port, mark }: ServiceState): string {
  return mark === null ? `${protocol} ${address} ${port}` : `${protocol} ${mark}`;
}

/** What {@link historyAfter} does not move on. */
export function cloneHistory(history: RateHistory): RateHistory {
  return new Map([...history].map(([key, values]) => [key, values.slice()]));
}

/** The former history itself, moved on by one: of thousands of arrays there is one copy only. */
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

/** As the newest values. */
function addRates(samples: Float32Array, { destinations }: ServiceState): void {
  let sum = 0;
  destinations.forEach((destination, place) => {
    const rate = destination.rates?.connections ?? 0;
    samples[(place + 2) * HISTORY_LENGTH - 1] = rate;
    sum += rate;
  });
  samples[HISTORY_LENGTH - 1] = sum;
}

function pruneRemovedServices(history: RateHistory, services: readonly ServiceState[]): void {
  const known = new Set(services.map(getServiceId));
  for (const key of history.keys()) if (!known.has(key)) history.delete(key);
}

/** @param row - 0: the service itself; n: its n-th destination */
export function getTrend(history: RateHistory, service: ServiceState, row: number): Float32Array {
  return (
    history.get(getServiceId(service))?.subarray(row * HISTORY_LENGTH, (row + 1) * HISTORY_LENGTH) ??
    new Float32Array(0)
  );
}

/** Each value as one of the signs, the highest the tallest. */
export function renderSparkline(values: Float32Array, bars: readonly string[]): string {
  const max = Math.max(...values, 0);
  if (max === 0) return '';
  const top = bars.length - 1;
  return [...values].map((value) => bars[Math.ceil((value / max) * top)] ?? '').join('');
}
