/**
 * Builds the holds that keep a director with an outdated configuration from becoming MASTER. The hold for all instances
 * ends when no MASTER advertises, because an outdated MASTER is better than no MASTER. An instance has an additional
 * hold while a peer reports, in its peer sync messages, that it is MASTER of that instance. This is needed because the
 * new configuration may use VRRP parameters whose advertisements this director cannot receive. Does no I/O.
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
