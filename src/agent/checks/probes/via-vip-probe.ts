/**
 * Runs `via: vip` probes, which take the same path as clients: through IPVS on this director to one realserver. A
 * result counts only if the IPVS entries for that path were correct during the whole probe. Otherwise the probe may
 * have reached another realserver, or no realserver at all.
 */

import type { Address } from '../../../model/address.ts';
import type { ProbeResult, SkippedProbe } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import type { Probe } from './probe-factory.ts';

/** The firewall mark and source port that are reserved for one running probe. */
export interface PathReservation {
  readonly mark: number;
  readonly from: { readonly address: Address; readonly port: number };
  /**
   * Releases the reserved firewall mark and source port.
   * @param unsent - the local error that kept the probe from being sent, or null if it was sent
   * @returns null if the probe's result is valid; otherwise the reason to ignore the result
   */
  release(unsent: string | null): Promise<string | null>;
}

export interface PathReservations {
  /** Reserves a firewall mark and a source port for one probe. The promise never rejects. */
  reserve(spec: ProbeSpec): Promise<PathReservation | SkippedProbe>;
}

/** Runs a `via: vip` probe once, or reports why the probe was skipped. The promise never rejects. */
export type ViaVipProbe = (signal: AbortSignal) => Promise<ProbeResult | SkippedProbe>;

/**
 * Creates a `via: vip` probe, which is sent to the VIP. Before each attempt it reserves a firewall mark and a source
 * port, which make IPVS forward it to one specific realserver.
 * @param createProbe - creates the underlying probe from a spec that includes the mark and the source address
 */
export function createViaVipProbe(
  spec: ProbeSpec,
  reservations: PathReservations,
  createProbe: (spec: ProbeSpec) => Probe,
): ViaVipProbe {
  return async (signal) => {
    const reservation = await reservations.reserve(spec);
    if ('skipReason' in reservation) return reservation;
    const { mark, from } = reservation;
    const target = { ...spec.check.target, mark, from };
    const result = await createProbe({ ...spec, check: { ...spec.check, target } })(signal);
    const skipReason = await reservation.release(!result.ok && result.isUnsent ? result.error : null);
    return skipReason === null ? result : { skipReason };
  };
}
