/**
 * The list of IPVS services that the agent manages (owns), with the destinations that are being drained for removal.
 * The list is saved across restarts. The agent can therefore remove the services of an earlier configuration, and never
 * touches the services of other programs.
 */

export interface OwnedService {
  readonly drain: { readonly timeoutMs: number; readonly waitForPersistent: boolean };
  /** Destinations that were removed from the configuration, by key, with the start time of their drain (epoch ms). */
  readonly leaving: Readonly<Record<string, number>>;
}

/** The services that the agent manages, by service key (`tcp 10.77.1.100:80`). */
export type TableOwnership = Readonly<Record<string, OwnedService>>;
