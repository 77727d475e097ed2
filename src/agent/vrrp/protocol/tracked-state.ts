/**
 * Types for the known state of interfaces and trackers, and for the effect of that state on an instance's ability to
 * become MASTER.
 */

import type { Address } from '../../../model/address.ts';
import type { TrackerState as TrackerReport } from '../../../model/status/agent-state.ts';
import type { Restraints } from './instance-state.ts';

export interface InterfaceFacts {
  /** Since when the interface has been up with a carrier (monotonic ms); null if it is down or missing. */
  readonly upSinceMs: number | null;
  readonly addresses: readonly Address[];
  /** The reason why the interface is unusable even if it is up. Absent if there is no such problem. */
  readonly problem?: string;
  /** Set for a tunnel or another interface that cannot send ARP. */
  readonly hasNoMac?: true;
  /** Addresses that were removed while the interface stayed up, with the time of removal (monotonic ms). */
  readonly lostMs?: Readonly<Record<Address, number>>;
}

/** The current kernel state of an interface, without history. */
export interface InterfaceState {
  readonly up: boolean;
  readonly addresses: readonly Address[];
  readonly problem?: string;
  readonly hasNoMac?: true;
}

/** The state of everything that instances can track, keyed by name. */
export interface TrackedState {
  readonly interfaces: Readonly<Record<string, InterfaceFacts>>;
  readonly scripts: Readonly<Record<string, TrackerState>>;
  readonly services: Readonly<Record<string, TrackerState>>;
  readonly files: Readonly<Record<string, TrackerState>>;
  /** Absent if no process is tracked. */
  readonly processes?: Readonly<Record<string, TrackerState>>;
  /**
   * Whether IPVS is programmed and the first health check results are available. Also true if there is nothing to wait
   * for.
   */
  readonly ready: boolean;
  readonly startedAtMs: number;
  /** Why the VRRP socket cannot be opened, keyed by the name of each instance that has no socket. */
  readonly socketProblems?: Readonly<Record<string, string>>;
  readonly restraints?: Restraints;
}

export interface Eligibility {
  readonly priority: number;
  readonly faults: readonly string[];
  readonly waitingFor: string | null;
  /** Why a MASTER must step down although it has no fault. */
  readonly lostRole?: string;
  /**
   * The next time at which a reason for waiting expires without any further event, or null if there is no such time.
   * Other reasons may still prevent the instance from becoming MASTER after that time.
   */
  readonly opensAtMs: number | null;
}

export type TrackerState = TrackerReport['state'];
