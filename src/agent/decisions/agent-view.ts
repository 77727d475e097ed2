/**
 * What the supervisor knows about this director. Reading it changes nothing, and takes the same time for any number of
 * services. Times are monotonic, except `wallMs`.
 */

import type { TableStatus } from '../../model/table/table-inputs.ts';
import type { ChecksView } from '../checks/health/service-rating.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { PeersView } from '../peer-sync/peer-masters.ts';
import { isInContact, type Peer } from '../peer-sync/peer-state.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';

export interface AgentView {
  readonly nowMs: number;
  readonly wallMs: number;
  /** The active configuration, which may still be rolled back. */
  readonly stored: StoredConfig | null;
  readonly isOnTrial: boolean;
  readonly checks: ChecksView;
  readonly table: TableStatus;
  readonly blocks: { readonly isPending: boolean };
  /** The cause for each service whose traffic the host itself stops. */
  readonly stoppedServices: ReadonlyMap<string, string>;
  readonly vrrp: {
    readonly isConnected: boolean;
    readonly isAlive: boolean;
    /** When the last report arrived, or null if there has been none. */
    readonly reported: { readonly atMs: number; readonly wallMs: number } | null;
    /** The last report, which is kept after the VRRP process dies. */
    readonly instances: readonly InstanceReport[];
    /** The instances that may be cut off from the network (failover/isolation-tracker.ts). */
    readonly unproven: ReadonlySet<string>;
    /** The MASTERs that may have a rival, because a peer is silent or is MASTER too. */
    readonly doubts: ReadonlyMap<string, Doubt>;
    /** The instances on whose network no peer answers, although peer sync works. */
    readonly severed: ReadonlySet<string>;
    /** The new MASTERs that no client has reached yet, each with the time since the takeover. */
    readonly unreached: ReadonlyMap<string, number>;
  };
  readonly peers: PeersView;
  /** `isUnderWay` is also true if a resync is about to start, and undefined if this director copies no tables. */
  readonly resync: { readonly isUnderWay: boolean | undefined };
}

export interface Doubt {
  /** Whether it has just had no clients, although a peer could be serving them. */
  readonly isQuiet: boolean;
  /** Whether it has had none since the doubt began. */
  readonly hasLostClients: boolean;
}

export function listHeardPeers({ peers, nowMs }: AgentView): Peer[] {
  return peers.all.filter((peer) => isInContact(peer, nowMs));
}

export function hasSilentPeer(view: AgentView): boolean {
  return listHeardPeers(view).length < view.peers.all.length;
}

/** Returns a view that stays at this moment, for one decision. The supervisor's own view reads each part afresh. */
export function takeSnapshot(view: AgentView): AgentView {
  const { nowMs, wallMs, stored, isOnTrial, checks, table, blocks, stoppedServices, vrrp, peers, resync } = view;
  return { nowMs, wallMs, stored, isOnTrial, checks, table, blocks, stoppedServices, vrrp, peers, resync };
}
