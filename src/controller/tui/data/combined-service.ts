/** Combines the counters of a service that several directors serve at the same time. Does no I/O. */
import type { DestinationState, ServiceState } from '../../../model/status/agent-state.ts';
import { sumRates } from '../../../model/status/traffic-rates.ts';

const ENTRIES = ['active', 'inactive', 'persistent'] as const;
export const COUNTERS = ['connections', 'inPackets', 'outPackets', 'inBytes', 'outBytes'] as const;

/**
 * Adds up the traffic, which each director counts for itself. The weights are those of `base`.
 * @param isSynced - whether every director has a copy of every connection entry, so that the largest count is the total
 */
export function combineService(base: ServiceState, others: readonly ServiceState[], isSynced: boolean): ServiceState {
  const toKey = ({ address, port }: DestinationState): string => `${address} ${port}`;
  const combined = new Map(base.destinations.map((own) => [toKey(own), { ...own }]));
  for (const other of others.flatMap(({ destinations }) => destinations)) {
    const own = combined.get(toKey(other));
    if (own === undefined) {
      combined.set(toKey(other), { ...other });
      continue;
    }
    for (const key of ENTRIES) own[key] = isSynced ? Math.max(own[key], other[key]) : own[key] + other[key];
    for (const key of COUNTERS) own[key] += other[key];
    if (other.rates !== undefined) own.rates = own.rates ? sumRates([own.rates, other.rates]) : other.rates;
  }
  return { ...base, destinations: [...combined.values()] };
}
