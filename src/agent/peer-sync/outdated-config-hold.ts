/**
 * Builds the holds for a director with an outdated configuration. The general hold ends when no MASTER advertises,
 * because an outdated MASTER is better than none. An instance also stays held while a peer reports being its MASTER
 * through peer sync, because the new configuration may use VRRP parameters that this director cannot receive. Pure.
 */
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import type { Hold } from '../vrrp/protocol/takeover-hold.ts';
import type { Peer } from './peer-state.ts';
import { findMasterPeer } from './peer-state.ts';

/**
 * Lifetime of a hold that depends on a peer being MASTER. It is renewed every second, so it expires if the supervisor
 * dies.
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
