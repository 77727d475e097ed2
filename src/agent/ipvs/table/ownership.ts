/**
 * Records which IPVS services the agent owns and which of their destinations are being drained for removal. The record
 * survives restarts, so that services of an earlier configuration are cleaned up and those of other programs are never
 * touched.
 */

export interface OwnedService {
  readonly drain: { readonly timeoutMs: number; readonly waitForPersistent: boolean };
  /** Destinations that were removed from the configuration, by key, with the start time of their drain (epoch ms). */
  readonly leaving: Readonly<Record<string, number>>;
}

/** Owned services by service key (`tcp 10.77.1.100:80`). */
export type TableOwnership = Readonly<Record<string, OwnedService>>;
