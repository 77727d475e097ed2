/**
 * Builds the holds for a director whose configuration is outdated. A hold is a rule that keeps a director from becoming
 * MASTER.
 *
 * One hold covers all instances. It ends when no MASTER advertises, because an outdated MASTER is better than no
 * MASTER.
 *
 * An instance gets a second hold while a peer reports, in its peer sync messages, that it is MASTER of that instance.
 * The second hold is needed because the new configuration may use different VRRP parameters, so this director may not
 * receive that peer's advertisements. Does no I/O.
 */
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import type { Hold } from '../vrrp/protocol/takeover-hold.ts';
import type { Peer } from './peer-state.ts';
import { findMasterPeer } from './peer-state.ts';

/**
 * The lifetime of a hold (a rule that keeps this director from becoming MASTER) that applies while a peer is MASTER.
 * The supervisor renews the hold every second, so the hold expires if the supervisor dies.
 */
export const PEER_MASTER_HOLD_MS = 15_000;

export interface OutdatedHoldInputs {
  readonly reason: string;
  /** The instances that this director takes part in. */
  readonly instances: readonly Pick<InstanceConfig, 'name' | 'vips'>[];
  readonly peers: readonly Peer[];
  readonly sinceMs: number;
  readonly nowMs: number;
}

export function buildOutdatedHolds({ reason, instances, peers, sinceMs, nowMs }: OutdatedHoldInputs): Hold[] {
  const served = instances.filter(({ vips }) => {
    const addresses = vips.map(({ address }) => address);
    return findMasterPeer(addresses, peers, sinceMs, nowMs) !== undefined;
  });
  return [
    { instance: null, reason, untilMs: null, endsAlone: true },
    ...served.map(({ name }) => ({ instance: name, reason, untilMs: nowMs + PEER_MASTER_HOLD_MS, endsAlone: false })),
  ];
}
