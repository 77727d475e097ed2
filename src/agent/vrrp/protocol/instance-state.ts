/**
 * The state, events and effects of one VRRP instance. An effect is an action that the caller must execute. All three
 * are plain JSON, so that events can be recorded to a file and replayed with the same effects. Their field names are
 * therefore part of that file format. Times are in milliseconds on the caller's monotonic clock.
 */
import type { Address } from '../../../model/address.ts';
import type { Advertisement } from '../../wire/vrrp.ts';
import type { InstanceSetup, VirtualAddress } from './instance-setup.ts';

export type InstanceStateName = 'INIT' | 'BACKUP' | 'MASTER' | 'FAULT';

/**
 * The state of a hand-over in progress. The MASTER has sent priority 0, and keeps serving until a successor advertises
 * or the deadline passes.
 */
export interface HandingOver {
  readonly sinceMs: number;
  readonly deadlineMs: number;
  readonly cause: string;
  /** The state to enter after the hand-over. */
  readonly towards: 'BACKUP' | 'FAULT' | 'INIT';
  /** If true, the instance will not preempt its successor. */
  readonly yielded: boolean;
  /** What to do if no peer takes over: stay MASTER (`go-on`) or release the VIPs anyway (`let-go`). */
  readonly otherwise: 'go-on' | 'let-go';
}

/**
 * The state of a relay, which forwards existing connections to the old MASTER. A BACKUP waits for the relay before it
 * takes over from a director that is still serving.
 */
export interface Relay {
  /** Address of the current MASTER. */
  readonly to: Address;
  /** True if the current MASTER has sent priority 0. False if this instance is preempting that MASTER. */
  readonly handsOver: boolean;
  readonly isReady: boolean;
  /**
   * The latest time to which the BACKUP postpones its takeover. Until then, it waits for the supervisor to set up the
   * forwarding of existing connections to the old MASTER.
   */
  readonly patienceEndsMs: number;
  /**
   * When the takeover was originally due, or null if that is not known yet. The takeover may happen later, because the
   * BACKUP first sets up the forwarding of existing connections to the old MASTER.
   */
  readonly dueMs: number | null;
}

/** See restraints.ts. */
export interface Restraint {
  readonly isUnproven?: true;
  readonly isQuiet?: true;
  readonly isFailing?: true;
  readonly isNonPreempting?: true;
  readonly isPreempting?: true;
}

/** The restrained instances, by name. */
export type Restraints = Readonly<Record<string, Restraint>>;

export interface Instance {
  readonly setup: InstanceSetup;
  readonly state: InstanceStateName;
  readonly sinceMs: number;
  /** Human-readable reason for the current state. */
  readonly cause: string;
  /** Effective priority: the base priority plus tracker weights. */
  readonly priority: number;
  readonly faults: readonly string[];
  /** What the instance is waiting for before it may become MASTER, or null. */
  readonly waitingFor: string | null;
  /** Active_Adver_Interval of RFC 9568: the MASTER's interval in version 3, the local one in version 2. */
  readonly masterAdvertMs: number;
  /** Source of the last accepted advertisement. */
  readonly master: Address | null;
  /** When the instance last accepted an advertisement as BACKUP, or null. */
  readonly heardAtMs: number | null;
  /** When the Active_Down_Timer of RFC 9568 expires, or null if the timer is stopped. */
  readonly masterDownAtMs: number | null;
  /** When the Adver_Timer of RFC 9568 expires, or null if the timer is stopped. */
  readonly advertAtMs: number | null;
  readonly lastAdvertMs: number | null;
  /** The interval in the last advertisement sent. Peers compute their timeout from it. */
  readonly toldIntervalMs: number;
  readonly addressRefreshAtMs: number | null;
  /** Times of the scheduled announcement rounds, in ascending order. */
  readonly announceAtMs: readonly number[];
  /** Set if the next announcement has been postponed to let another MASTER answer (restraints.ts). */
  readonly awaitsAnswer?: true | undefined;
  /** MASTER only: the peer that has handed the role over, until the next regular advertisement. */
  readonly predecessor?: Address | undefined;
  /** MASTER only: when the instance began to ignore a tie that it loses (`postponesTies`). */
  readonly tie?: { readonly sinceMs: number } | undefined;
  readonly announceRefreshAtMs: number | null;
  /**
   * When the VIPs were last announced in response to a second MASTER. `reclaimAtMs` is when the follow-up announcement
   * is due.
   */
  readonly reclaimedMs: number | null;
  readonly reclaimAtMs: number | null;
  /** True if this sync group member is ready to become MASTER and is waiting for the other members. */
  readonly wantsMaster: boolean;
  /** Earliest time to preempt a lower-priority MASTER; null if none has been seen. */
  readonly preemptFromMs: number | null;
  /**
   * True if this instance handed over on request. It then does not preempt until the new MASTER
   * disappears or lowers its priority.
   */
  readonly yielded: boolean;
  /** BACKUP only: the priority that the MASTER advertised last. */
  readonly masterPriority: number | null;
  /** Whether the VIPs may be present on their interfaces. */
  readonly holdsAddresses: boolean;
  /** The hand-over that is in progress, or null. Used only in the MASTER state. */
  readonly handingOver: HandingOver | null;
  /**
   * The period after a hand-over in which this director still serves its existing connections, or null outside that
   * period. The VIPs are then on the loopback and are not announced, but packets that the new MASTER forwards are still
   * accepted.
   */
  readonly lameDuck: { readonly untilMs: number } | null;
  /**
   * The progress of setting up IPVS to forward existing connections to the old MASTER, so that they survive a planned
   * takeover. null if this was not requested. Used only in the BACKUP state.
   */
  readonly relay: Relay | null;
  readonly restraint?: Restraint;
  /** Set while a MASTER advertises less than `priority` (restraints.ts). */
  readonly lowersPriority?: true;
  /** The number of `send` effects. The status counts only the packets that the kernel accepted (raw-sockets.ts). */
  readonly advertsSent: number;
  readonly advertsReceived: number;
  readonly transitions: number;
  readonly dropped: Readonly<Record<string, number>>;
}

/** State of the VIPs in the kernel at start-up: recently renewed, left over, or not present. */
export type FoundAddressState = 'fresh' | 'stale' | 'absent';

export type InstanceEvent =
  /**
   * Starts the instance.
   * - `announces`: the VIPs are moving to another MAC, or the replaced instance still had to announce them.
   * - `silentMs`: the remaining lifetime of VIPs on the loopback. The previous VRRP process moved them there to serve
   * existing connections after giving up the MASTER role.
   */
  | {
      readonly type: 'startup';
      readonly found: FoundAddressState;
      readonly announces?: boolean;
      readonly silentMs?: number;
    }
  /**
   * Stops the instance.
   * - `release`: give up the MASTER role. Otherwise the VIPs stay in place for the next process.
   * - `awaitSuccessor`: keep serving until a peer has taken over.
   */
  | {
      readonly type: 'shutdown';
      readonly release: boolean;
      readonly cause: string;
      readonly awaitSuccessor?: boolean;
    }
  | { readonly type: 'advertisement'; readonly advertisement: Advertisement; readonly source: Address }
  /**
   * A packet was dropped.
   * - `isAlive`: the packet still proves that a peer with the HMAC key is alive.
   * - `hasOwnVip`: the sender is not a peer, but advertises a VIP of this instance.
   */
  | {
      readonly type: 'dropped';
      readonly reason: string;
      readonly isAlive?: true;
      readonly hasOwnVip?: true;
      readonly source?: Address;
    }
  /** Runs the timers that are due. */
  | { readonly type: 'time' }
  | { readonly type: 'priority'; readonly priority: number }
  /**
   * Sets the instance's faults. `canServe` means that the VIP interfaces still work, so a MASTER can keep serving until
   * a successor takes over.
   */
  | { readonly type: 'faults'; readonly faults: readonly string[]; readonly canServe?: boolean }
  | { readonly type: 'gate'; readonly waitingFor: string | null }
  | { readonly type: 'restrain'; readonly restraint: Restraint }
  /** The whole sync group becomes MASTER. */
  | { readonly type: 'promote' }
  /** Cancels this member's hand-over, because its sync group is becoming MASTER again. */
  | { readonly type: 'go-on'; readonly cause: string }
  | { readonly type: 'demote'; readonly cause: string; readonly yielded: boolean; readonly isAtOnce?: true }
  /** Requested hand-over. If no peer takes over by `deadlineMs`, the instance stays MASTER. */
  | { readonly type: 'hand-over'; readonly cause: string; readonly deadlineMs: number }
  /**
   * A successor has taken over the rest of the sync group, or the supervisor knows of a better MASTER. The instance
   * steps down, but keeps serving its existing connections.
   */
  | { readonly type: 'silence'; readonly cause: string }
  /** Another member of the sync group, or the supervisor, has noticed a second MASTER. */
  | { readonly type: 'reclaim' }
  | { readonly type: 'announce' }
  /** Stops serving old connections after a hand-over, because none remain or the successor knows them all. */
  | { readonly type: 'end-lame-duck' }
  /** The supervisor has set up the forwarding of existing connections to the old MASTER (see {@link Relay}). */
  | { readonly type: 'relay-ready' }
  /** Another program has deleted VIPs of this instance. */
  | { readonly type: 'addresses-removed'; readonly addresses: readonly Address[] }
  /** New settings for the same virtual router. */
  | { readonly type: 'setup'; readonly setup: InstanceSetup };

export type EventOf<Type extends InstanceEvent['type']> = Extract<InstanceEvent, { type: Type }>;

export type Effect =
  | {
      readonly type: 'send';
      readonly instance: string;
      /**
       * The interface to send on. It is included because a new configuration may move the instance to another interface
       * before this packet is sent.
       */
      readonly interface: string;
      readonly advertisement: Advertisement;
    }
  /** Adds VIPs to the kernel. Adding an address that already exists renews its lifetime. */
  | AddressesEffect<'add-addresses'>
  | AddressesEffect<'refresh-addresses'>
  | { readonly type: 'delete-addresses'; readonly instance: string; readonly addresses: readonly VirtualAddress[] }
  /**
   * Moves the VIPs from their interfaces to the loopback. A former MASTER can then serve its existing connections
   * without answering ARP for the VIPs.
   */
  | AddressesEffect<'silence-addresses'>
  /** Removes the VIPs from the loopback, where a former MASTER kept them to serve its existing connections. */
  | { readonly type: 'unsilence-addresses'; readonly instance: string; readonly addresses: readonly VirtualAddress[] }
  /**
   * Asks the supervisor to forward existing connections to the old MASTER at address `to`. The reply is a `relay-ready`
   * event.
   */
  | { readonly type: 'prepare-relay'; readonly instance: string; readonly to: Address }
  /** Reports that this MASTER has heard another MASTER and keeps its role. */
  | { readonly type: 'lower-priority'; readonly instance: string; readonly cause: string }
  /**
   * A hand-over has started (`begun`), or has ended with the instance still MASTER (`kept`). Other outcomes appear as
   * transitions.
   */
  | {
      readonly type: 'hand-over';
      readonly instance: string;
      readonly outcome: 'begun' | 'kept';
      readonly cause: string;
    }
  /** Sends `rounds` rounds of gratuitous ARP or unsolicited neighbour advertisements, at least `intervalMs` apart. */
  | {
      readonly type: 'announce';
      readonly instance: string;
      readonly addresses: readonly VirtualAddress[];
      readonly rounds: number;
      readonly intervalMs: number;
    }
  /**
   * Sends ARP or neighbour discovery probes on an interface, to find out whether another host already uses the VIPs
   * (duplicate-address-detection.ts).
   */
  | {
      readonly type: 'probe';
      readonly instance: string;
      readonly interface: string;
      readonly addresses: readonly Address[];
    }
  | {
      readonly type: 'transition';
      readonly instance: string;
      readonly from: InstanceStateName;
      readonly to: InstanceStateName;
      readonly cause: string;
    }
  /** The event is not valid in this state and was ignored. This indicates a bug. */
  | {
      readonly type: 'unexpected';
      readonly instance: string;
      readonly state: InstanceStateName;
      readonly event: InstanceEvent['type'];
    };

interface AddressesEffect<Type> {
  readonly type: Type;
  readonly instance: string;
  readonly addresses: readonly VirtualAddress[];
  readonly lifetimeSeconds: number;
}

export interface Step {
  readonly instance: Instance;
  readonly effects: readonly Effect[];
}

export function newInstance(setup: InstanceSetup, nowMs: number): Instance {
  return {
    setup,
    state: 'INIT',
    sinceMs: nowMs,
    cause: 'not started',
    priority: setup.basePriority,
    faults: [],
    waitingFor: null,
    masterAdvertMs: setup.advertIntervalMs,
    master: null,
    heardAtMs: null,
    masterDownAtMs: null,
    advertAtMs: null,
    lastAdvertMs: null,
    toldIntervalMs: setup.advertIntervalMs,
    addressRefreshAtMs: null,
    announceAtMs: [],
    announceRefreshAtMs: null,
    reclaimedMs: null,
    reclaimAtMs: null,
    wantsMaster: false,
    preemptFromMs: null,
    yielded: false,
    masterPriority: null,
    holdsAddresses: false,
    handingOver: null,
    lameDuck: null,
    relay: null,
    advertsSent: 0,
    advertsReceived: 0,
    transitions: 0,
    dropped: {},
  };
}
