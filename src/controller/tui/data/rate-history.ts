/** New connections a second of every service and realserver over the last while, for sparklines. */
import type { AgentState, ServiceState } from '../../../model/status/agent-state.ts';

/** Values that are kept of each. */
export const KEPT = 24;

/** By {@link serviceId}: of the service and then of each destination {@link KEPT} values, the newest last. */
export type History = Map<string, Float32Array>;

/** One text for one kernel service. */
export function serviceId({ protocol, address, port, mark }: ServiceState): string {
  return mark === null ? `${protocol} ${address} ${port}` : `${protocol} ${mark}`;
}

/** What {@link historyAfter} does not move on. */
export function historyNow(history: History): History {
  return new Map([...history].map(([key, values]) => [key, values.slice()]));
}

/** The former history itself, moved on by one: of thousands of arrays there is one copy only. */
export function historyAfter(history: History, now: AgentState): History {
  const { services } = now.ipvs;
  for (const service of services) {
    const key = serviceId(service);
    const rows = service.destinations.length + 1;
    const known = history.get(key);
    const kept = known?.length === rows * KEPT ? known : new Float32Array(rows * KEPT);
    if (kept !== known) history.set(key, kept);
    kept.copyWithin(0, 1);
    addRates(kept, service);
  }
  if (history.size > services.length) forgetOthers(history, services);
  return history;
}

/** As the newest values. */
function addRates(kept: Float32Array, { destinations }: ServiceState): void {
  let sum = 0;
  destinations.forEach((one, place) => {
    const rate = one.rates?.connections ?? 0;
    kept[(place + 2) * KEPT - 1] = rate;
    sum += rate;
  });
  kept[KEPT - 1] = sum;
}

function forgetOthers(history: History, services: readonly ServiceState[]): void {
  const known = new Set(services.map(serviceId));
  for (const key of history.keys()) if (!known.has(key)) history.delete(key);
}

/** @param row - 0: the service itself; n: its n-th destination */
export function trendOf(history: History, service: ServiceState, row: number): Float32Array {
  return history.get(serviceId(service))?.subarray(row * KEPT, (row + 1) * KEPT) ?? new Float32Array(0);
}

/** Each value as one of the signs, the highest the tallest. */
export function sparkline(values: Float32Array, bars: readonly string[]): string {
  const most = Math.max(...values, 0);
  if (most === 0) return '';
  const top = bars.length - 1;
  return [...values].map((value) => bars[Math.ceil((value / most) * top)] ?? '').join('');
}
