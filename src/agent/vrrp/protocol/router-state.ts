/** The state of the router and the events that change it. Both are written to the files that record VRRP events. */
import type { Address } from '../../../model/address.ts';
import type { Advertisement } from '../../wire/vrrp.ts';
import type { Claim } from './address-conflicts.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { Effect, FoundAddressState, Instance } from './instance-state.ts';
import type { Hold } from './takeover-hold.ts';
import type { InterfaceState, TrackedState, TrackerState } from './tracked-state.ts';

export interface Router {
  readonly instances: Readonly<Record<string, Instance>>;
  /** The state of interfaces and trackers. The field name is part of the file format for recorded VRRP events. */
  readonly around: TrackedState;
  readonly holds: readonly Hold[];
  /** Duplicate address detection state, by instance name. It is missing in events that older releases recorded. */
  readonly probing?: Readonly<Record<string, Probing>>;
}

export type RouterEvent =
  /**
   * Applies a configuration, including the first one. These fields apply to new instances only:
   * - `found`: the state of each instance's VIPs in the kernel.
   * - `silentMs`: the remaining lifetime of VIPs that are on the loopback after a hand-over.
   * - `probes`: whether to run duplicate address detection for VIPs that were not found.
   */
  | {
      readonly type: 'config';
      readonly setups: readonly InstanceSetup[];
      readonly found: Readonly<Record<string, FoundAddressState>>;
      readonly probes?: boolean;
      readonly silentMs?: Readonly<Record<string, number>>;
    }
  | { readonly type: 'interfaces'; readonly interfaces: Readonly<Record<string, InterfaceState>> }
  | {
      readonly type: 'tracking';
      readonly scripts: Readonly<Record<string, TrackerState>>;
      readonly services: Readonly<Record<string, TrackerState>>;
      readonly files?: Readonly<Record<string, TrackerState>>;
    }
  | { readonly type: 'ready' }
  /** Replaces all holds. A hold keeps an instance from becoming MASTER. */
  | { readonly type: 'holds'; readonly holds: readonly Hold[] }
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
      readonly source?: Address;
    }
  /** A neighbour claims to have an address. */
  | ({ readonly type: 'claim' } & Claim)
  | { readonly type: 'yield'; readonly instance: string }
  | { readonly type: 'relay-ready'; readonly instance: string }
  | { readonly type: 'end-lame-duck'; readonly instance: string }
  | { readonly type: 'addresses-removed'; readonly interface: string; readonly addresses: readonly Address[] }
  | { readonly type: 'stop'; readonly release: boolean };

export interface RouterStep {
  readonly router: Router;
  readonly effects: readonly Effect[];
}

/** State of an instance that may not become MASTER until its VIPs are confirmed to be unused. */
export interface Probing {
  readonly addresses: readonly Address[];
  /** When the first probe was sent, or null if probing has not started. No advertisement has arrived since. */
  readonly sinceMs: number | null;
  /** Number of probes sent in the current round. */
  readonly sent: number;
  /**
   * The next deadline of the current round, or null between rounds. It is the time of the next probe or the end of the
   * round. After a reply, it is the end of the master_down interval.
   */
  readonly nextAtMs: number | null;
  /** Earliest start of the next round. */
  readonly againAtMs: number;
  /**
   * Replies received in the current round. They include replies for the VIPs, and for the addresses that are probed
   * only to learn the MACs of directors and proxy ARP routers.
   */
  readonly claims: readonly Claim[];
  /** Conflicting hosts found by the last completed round. */
  readonly owners: readonly Claim[];
}
