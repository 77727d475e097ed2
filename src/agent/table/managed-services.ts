/**
 * The list of IPVS services that the agent manages (owns), with the destinations that are being drained for removal.
 * The list is saved across restarts. The agent can therefore remove the services of an earlier configuration, and never
 * touches the services of other programs.
 */
import { type ServiceEntry, serviceKey } from '../wire/ipvs.ts';

export interface OwnedService {
  readonly drain: { readonly timeoutMs: number; readonly waitForPersistent: boolean };
  /** Destinations that were removed from the configuration, by key, with the start time of their drain (epoch ms). */
  readonly leaving: Readonly<Record<string, number>>;
  /** The factor between the operator's weights and the kernel's. Absent if it is 1, and before release 0.25.0. */
  readonly weightScale?: number | undefined;
}

/** The services that the agent manages, by service key (`tcp 10.77.1.100:80`). */
export type TableOwnership = Readonly<Record<string, OwnedService>>;

/** Returns the kernel's table with the operator's weights. The weight of a realserver in slow start is a fraction. */
export function removeWeightScales(kernel: readonly ServiceEntry[], owned: TableOwnership): readonly ServiceEntry[] {
  if (!Object.values(owned).some(({ weightScale }) => weightScale)) return kernel;
  return kernel.map((entry) => {
    const scale = owned[serviceKey(entry.service.id)]?.weightScale;
    if (!scale) return entry;
    const destinations = entry.destinations.map((own) => ({
      ...own,
      destination: { ...own.destination, weight: own.destination.weight / scale },
    }));
    return { ...entry, destinations };
  });
}
