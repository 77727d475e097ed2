/**
 * Types for the state of the router (all VRRP instances of one director) and for the events that change this state. The
 * state and the events are both written to the files in which VRRP events are saved for replay.
 */
import type { Address } from '../../../model/address.ts';
import type { Advertisement } from '../../wire/vrrp.ts';
import type { Claim } from './address-conflicts.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { FoundAddressState, Instance, Restraints } from './instance-state.ts';
import type { Hold } from './takeover-hold.ts';
import type { InterfaceState, TrackedState, TrackerState } from './tracked-state.ts';

export interface Router {
  readonly instances: Readonly<Record<string, Instance>>;
  /**
   * The state of interfaces and trackers. Do not rename this field, because its name is part of the file format for
   * recorded VRRP events.
   */
  readonly around: TrackedState;
  readonly holds: readonly Hold[];
  /**
   * The state of duplicate address detection, by instance name. The field is missing in event files that older releases
   * wrote.
   */
  readonly probing?: Readonly<Record<string, Probing>>;
  /** The VIPs that running instances may not use yet, by instance name. Absent if there are none. */
  readonly addedVips?: Readonly<Record<string, AddedVips>>;
  /** The BACKUP instances that receive stale advertisements, by name. Absent if there are none. */
  readonly staleMasters?: Readonly<Record<string, StaleMaster>>;
}

/** The progress of asking whether the sender of stale advertisements holds the VIPs (stale-master.ts). */
export interface StaleMaster {
  readonly probeAtMs: number;
  readonly unanswered: number;
}

/** The part of the router that an event touches (router-scheduler.ts). */
export interface Scope {
  readonly instances: readonly string[];
  /** Set if other members of their sync groups are left out. The groups' faults and roles then stay as they are. */
  readonly skipsGroups?: true;
}

/** An event without a scope touches every instance. */
export type RouterEvent = RouterInput & { readonly scope?: Scope };

type RouterInput =
  /**
   * Applies the first configuration or a changed one. The following fields apply only to new instances:
   * - `found`: the state of each instance's VIPs in the kernel.
   * - `silentMs`: the remaining lifetime of VIPs that a former MASTER keeps on the loopback to serve existing
   * connections.
   * - `probes`: whether to check that no other host uses the VIPs that are missing from the kernel.
   *
   * The other fields apply to all instances:
   * - `renames`: the old and the new name of each renamed instance.
   * - `present`: the VIPs that are in the kernel. If this field is set, the other new VIPs of a running instance are
   * probed before they are used.
   */
  | {
      readonly type: 'config';
      readonly setups: readonly InstanceSetup[];
      readonly found: Readonly<Record<string, FoundAddressState>>;
      readonly probes?: boolean;
      readonly silentMs?: Readonly<Record<string, number>>;
      readonly renames?: readonly (readonly [string, string])[];
      readonly present?: readonly Address[];
    }
  /** Gives the reason why the VRRP socket cannot be opened, for each instance that has no socket. */
  | { readonly type: 'sockets'; readonly problems: Readonly<Record<string, string>> }
  | { readonly type: 'interfaces'; readonly interfaces: Readonly<Record<string, InterfaceState>> }
  | {
      readonly type: 'tracking';
      readonly scripts: Readonly<Record<string, TrackerState>>;
      readonly services: Readonly<Record<string, TrackerState>>;
      readonly files?: Readonly<Record<string, TrackerState>>;
      readonly processes?: Readonly<Record<string, TrackerState>>;
    }
  | { readonly type: 'ready' }
  /** Replaces all holds. A hold keeps an instance from becoming MASTER. */
  | { readonly type: 'holds'; readonly holds: readonly Hold[] }
  | { readonly type: 'restraints'; readonly restraints: Restraints }
  | { readonly type: 'time' }
  | {
      readonly type: 'advertisement';
      readonly instance: string;
      readonly advertisement: Advertisement;
      readonly source: Address;
    }
  | {
      readonly type: 'dropped';
      readonly instance: string;
      readonly reason: string;
      readonly isAlive?: true;
      readonly hasOwnVip?: true;
      readonly source?: Address;
    }
  /** Reports that a neighbour has claimed an address in an ARP or neighbour discovery message. */
  | ({ readonly type: 'claim' } & Claim)
  | { readonly type: 'yield'; readonly instance: string; readonly cause?: string }
  | { readonly type: 'relay-ready'; readonly instance: string }
  | { readonly type: 'end-lame-duck'; readonly instance: string }
  | { readonly type: 'reclaim' | 'announce'; readonly instance: string }
  | { readonly type: 'concede'; readonly instance: string; readonly cause: string }
  | { readonly type: 'addresses-removed'; readonly interface: string; readonly addresses: readonly Address[] }
  | { readonly type: 'stop'; readonly release: boolean };

/**
 * The state of duplicate address detection for one instance. The instance may not become MASTER until its VIPs are
 * confirmed to be unused.
 */
export interface Probing {
  readonly addresses: readonly Address[];
  /**
   * When the first probe was sent, or null if probing has not started. If a time is set, no VRRP advertisement has
   * arrived since that time.
   */
  readonly sinceMs: number | null;
  readonly sent: number;
  /**
   * When the check for other hosts that use the VIPs must continue, or null between two rounds of probes. This is the
   * time of the next probe or the end of the round. If the round found such a host, the round lasts at least until
   * the master_down interval ends, because an advertisement may still show that the host is the MASTER.
   */
  readonly nextAtMs: number | null;
  /** The earliest time at which the next round of probes may start. */
  readonly againAtMs: number;
  /**
   * The replies to the current round of ARP or neighbour discovery probes. Replies for the VIPs may reveal a conflict.
   * Replies for other addresses reveal the MACs of directors and proxy ARP routers, which do not count as conflicts.
   */
  readonly claims: readonly Claim[];
  /** The other hosts that use one of the VIPs, as found by the last completed round of probes. */
  readonly owners: readonly Claim[];
}

/** The VIPs that were added to a running instance, until it is confirmed that no other host uses them. */
export interface AddedVips {
  /** The configured settings. The instance runs with a copy that lacks the addresses in `probing`. */
  readonly setup: InstanceSetup;
  readonly probing: Probing;
}
