/**
 * Keeps a director whose configuration is outdated from becoming MASTER. This is done with two kinds of rules, called
 * holds. Does no I/O.
 *
 * The general hold applies to all VRRP instances. It ends when no MASTER advertises, because an outdated MASTER is
 * better than none.
 *
 * An instance also gets its own hold while a peer's status messages say that the peer is MASTER for it. Missing
 * advertisements prove nothing in that case: the peer's newer configuration may use VRRP parameters that this director
 * does not accept.
 *
 * A director that the newer configuration has removed is never a replacement for a missing MASTER. Its general hold
 * does not end, and it gives up the instances for which a peer is MASTER.
 */

import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { listInstanceIds } from '../../model/config/vrrp-router-ids.ts';
import type { Hold } from '../vrrp/protocol/takeover-hold.ts';
import type { Peer } from './peer-state.ts';
import { findMasterPeer } from './peer-state.ts';

/**
 * How long a peer's report that it is MASTER keeps this director, whose configuration is outdated, from becoming
 * MASTER. The supervisor renews this ban every second. The time limit ends the ban if the supervisor dies.
 */
export const PEER_MASTER_HOLD_MS = 15_000;

export interface OutdatedHoldInputs {
  readonly reason: string;
  /** The name of a peer whose newer configuration no longer lists this director. */
  readonly removedBy: string | undefined;
  /** The instances that this director takes part in. */
  readonly instances: readonly Pick<InstanceConfig, 'name' | 'vips' | 'extraVips'>[];
  readonly peers: readonly Peer[];
  readonly sinceMs: number;
  readonly nowMs: number;
}

export function buildOutdatedHolds(inputs: OutdatedHoldInputs): Hold[] {
  const { reason, removedBy, instances, peers, sinceMs, nowMs } = inputs;
  const served = instances.filter(
    (instance) => findMasterPeer(listInstanceIds(instance), peers, sinceMs, nowMs) !== undefined,
  );
  const servedHold = { reason, untilMs: nowMs + PEER_MASTER_HOLD_MS, endsAlone: false };
  const fault = {
    reason: `this director was removed from the configuration that ${removedBy} runs`,
    isFault: true,
  } as const;
  return [
    { instance: null, reason, untilMs: null, endsAlone: removedBy === undefined },
    ...served.map(({ name }) => ({ instance: name, ...servedHold, ...(removedBy === undefined ? {} : fault) })),
  ];
}

/** Returns a peer whose newer configuration no longer lists this director. */
export function findRemovingPeer(generation: number, peers: readonly Peer[]): Peer | undefined {
  return peers.find(({ lastMessage }) => lastMessage?.isRecipientRemoved && lastMessage.generation > generation);
}
