/** Finds the destinations whose connections must end, and those that must survive the kernel's flush. Does no I/O. */

import type { DesiredService } from '../../model/table/desired-table.ts';
import {
  type DestinationEntry,
  destinationKey,
  type IpvsDestination,
  type ServiceEntry,
  type ServiceId,
  serviceKey,
} from '../../model/table/ipvs.ts';

export interface PlacedDestination {
  /** The name of the service in the topology. */
  readonly name: string;
  readonly id: ServiceId;
  readonly destination: IpvsDestination;
}

export interface ResetTarget extends PlacedDestination {
  readonly entries: number;
}

export function toPlaceKey({ id, destination }: Omit<PlacedDestination, 'name'>): string {
  return `${destinationKey(destination)} of ${serviceKey(id)}`;
}

export function listPlaced(desired: readonly DesiredService[], list: 'resets' | 'removed'): PlacedDestination[] {
  return desired.flatMap((own) =>
    (own[list] ?? []).map((destination) => ({ name: own.name, id: own.service.id, destination })),
  );
}

export function countEntries(found: readonly DestinationEntry[] | undefined, destination: IpvsDestination): number {
  const own = found?.find((entry) => destinationKey(entry.destination) === destinationKey(destination));
  return own === undefined ? 0 : own.active + own.inactive;
}

/** Returns those of the destinations that have connection entries. */
export function findTargets(resets: readonly PlacedDestination[], kernel: readonly ServiceEntry[]): ResetTarget[] {
  const table = new Map(kernel.map((entry) => [serviceKey(entry.service.id), entry.destinations]));
  return resets
    .map((own) => ({ ...own, entries: countEntries(table.get(serviceKey(own.id)), own.destination) }))
    .filter(({ entries }) => entries > 0);
}

/** Returns a destination that no service has. Deleting it starts the flush while the targets stay deleted. */
export function inventTrigger(target: PlacedDestination, kernel: readonly ServiceEntry[]): PlacedDestination {
  const used = new Set(kernel.flatMap(({ destinations }) => destinations.map(({ destination }) => destination.port)));
  let port = 1;
  while (used.has(port)) port++;
  return { ...target, destination: { ...target.destination, port, weight: 0 } };
}

/** Keeps a writer that has left the configuration in the table until its connections are reset. */
export function withFormerWriters(
  desired: readonly DesiredService[],
  kernel: readonly ServiceEntry[],
): readonly DesiredService[] {
  if (!desired.some(({ hasWriter }) => hasWriter)) return desired;
  const table = new Map(kernel.map((entry) => [serviceKey(entry.service.id), entry.destinations]));
  const extended = desired.map((own) => {
    const known = new Set(own.hasWriter ? own.destinations.map(destinationKey) : []);
    const former = ((own.hasWriter && table.get(serviceKey(own.service.id))) || [])
      .filter(({ destination, active, inactive }) => active + inactive > 0 && !known.has(destinationKey(destination)))
      .map(({ destination }) => ({ ...destination, weight: 0 }));
    if (former.length === 0) return own;
    return { ...own, destinations: [...own.destinations, ...former], resets: [...(own.resets ?? []), ...former] };
  });
  return extended.every((own, index) => own === desired[index]) ? desired : extended;
}

/** Takes the destinations with these keys out of the table. */
export function withRemoved(desired: readonly DesiredService[], keys: ReadonlySet<string>): DesiredService[] {
  return desired.map((own) => {
    const gone = (own.resets ?? []).filter((destination) => keys.has(toPlaceKey({ id: own.service.id, destination })));
    if (gone.length === 0) return own;
    const destinations = own.destinations.filter((destination) => !gone.includes(destination));
    return { ...own, destinations, removed: [...own.removed, ...gone] };
  });
}
