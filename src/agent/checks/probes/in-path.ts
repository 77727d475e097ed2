/**
 * A probe that takes the way of clients (`via: vip`): through IPVS on this director to one realserver. What came back counts only
 * where that way was whole the whole time; else it would say something of another realserver, or of nobody.
 */

import type { Address } from '../../../model/address.ts';
import type { ProbeResult, SkippedProbe } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probe-plan.ts';
import type { Probe } from './probe-factory.ts';

/** What one probe has for itself while it runs. */
export interface PathReservation {
  readonly mark: number;
  readonly from: { readonly address: Address; readonly port: number };
  /**
   * Gives it back.
   * @param unsent - why nothing was sent; null: something was
   * @returns why a result says nothing of the realserver, one clause; null: it does
   */
  release(unsent: string | null): Promise<string | null>;
}

export interface PathReservations {
  /** Never rejects. */
  reserve(spec: ProbeSpec): Promise<PathReservation | SkippedProbe>;
}

/** Asks once, or tells why it could not. Never rejects. */
export type InPathProbe = (signal: AbortSignal) => Promise<ProbeResult | SkippedProbe>;

/** @param probeOf - a probe over sockets with mark and source as its target says */
export function createInPathProbe(
  spec: ProbeSpec,
  reservations: PathReservations,
  createProbe: (spec: ProbeSpec) => Probe,
): InPathProbe {
  return async (signal) => {
    const reservation = await reservations.reserve(spec);
    if ('unasked' in reservation) return reservation;
    const { mark, from } = reservation;
    const target = { ...spec.check.target, mark, from };
    const result = await createProbe({ ...spec, check: { ...spec.check, target } })(signal);
    const skipReason = await reservation.release(!result.ok && result.isUnsent ? result.error : null);
    return skipReason === null ? result : { unasked: skipReason };
  };
}
