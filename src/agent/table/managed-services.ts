/**
 * The list of IPVS services that the agent manages (owns), with the destinations that are being drained for removal.
 * The list is saved across restarts. The agent can therefore remove the services of an earlier configuration, and never
 * touches the services of other programs.
 */
import { destinationKey, type IpvsDestination, type ServiceEntry, serviceKey } from '../../model/table/ipvs.ts';

export interface OwnedService {
  readonly drain: { readonly timeoutMs: number; readonly waitForPersistent: boolean };
  /** Destinations that were removed from the configuration, by key, with the start time of their drain (epoch ms). */
  readonly leaving: Readonly<Record<string, number>>;
  /** The factor between the operator's weights and the kernel's. Absent if it is 1, and before release 0.25.0. */
  readonly weightScale?: number | undefined;
  /** With `shares`: the factors that replace it, by destination key. */
  readonly destinationScales?: Readonly<Record<string, number>> | undefined;
}

/** The services that the agent manages, by service key (`tcp 10.77.1.100:80`). */
export type TableOwnership = Readonly<Record<string, OwnedService>>;

export type WeightScales = Pick<OwnedService, 'weightScale' | 'destinationScales'>;

/** The weight of a realserver in slow start is a fraction. The result is rounded, because a factor can be inexact. */
export function toOperatorWeight(destination: IpvsDestination, scales: WeightScales | undefined): number {
  const scale = scales?.destinationScales?.[destinationKey(destination)] ?? scales?.weightScale;
  return scale === undefined ? destination.weight : Number((destination.weight / scale).toPrecision(12));
}

/** Returns the kernel's table with the operator's weights. */
export function removeWeightScales(kernel: readonly ServiceEntry[], owned: TableOwnership): readonly ServiceEntry[] {
  const isScaled = (scales?: WeightScales): boolean => (scales?.weightScale ?? scales?.destinationScales) !== undefined;
  if (!Object.values(owned).some(isScaled)) return kernel;
  return kernel.map((entry) => {
    const scales = owned[serviceKey(entry.service.id)];
    if (!isScaled(scales)) return entry;
    const destinations = entry.destinations.map((own) => ({
      ...own,
      destination: { ...own.destination, weight: toOperatorWeight(own.destination, scales) },
    }));
    return { ...entry, destinations };
  });
}
