/**
 * Messages between the VRRP process and the supervisor: newline-delimited JSON over a Unix stream socket on which the
 * VRRP process listens (/run/lvs-agent/vrrp.sock, mode 0600). Either side can restart on its own and may run a
 * different release. On connection, the VRRP process sends a full `report` and the supervisor sends `tracking`.
 */
import type { InstanceState } from '../../../model/status/agent-state.ts';
import type { Restraints } from './instance-state.ts';
import type { Hold } from './takeover-hold.ts';
import type { TrackerState } from './tracked-state.ts';

export type TrackerKind = TrackerReport['kind'];

/** The messages that the supervisor sends to the VRRP process. */
export type ToVrrp =
  /**
   * Tells the process to read the configuration file again. Releases before 0.12.0 send the configuration in `config`,
   * and require that field, but no release uses its content.
   */
  | { readonly type: 'config'; readonly config: object }
  /** Asks for `changes` in place of most reports. Send it only to a process whose report has `offersChanges`. */
  | { readonly type: 'send-changes' }
  /**
   * The state of all trackers, by name. A service tracker is up while enough realservers are healthy. A file tracker is
   * keyed by its path and is down while the file exists. Older supervisors omit `files`. `processes` is absent
   * if no process is tracked.
   */
  | {
      readonly type: 'tracking';
      readonly scripts: Readonly<Record<string, TrackerState>>;
      readonly services: Readonly<Record<string, TrackerState>>;
      readonly files?: Readonly<Record<string, TrackerState>>;
      readonly processes?: Readonly<Record<string, TrackerState>>;
    }
  /**
   * Allows instances to become MASTER: IPVS is programmed, and the first health check results are available or overdue.
   */
  | { readonly type: 'ready' }
  /** The complete list of holds, which replaces the previous list. A hold prevents an instance from becoming MASTER. */
  | { readonly type: 'holds'; readonly holds: readonly Hold[] }
  /** Replaces all restraints. Releases before 0.14.0 ignore it. */
  | { readonly type: 'restraints'; readonly restraints: Restraints }
  /**
   * Tells this instance and the other members of its sync group to hand over the MASTER role. They stay MASTER if no
   * peer takes over. `cause` appears in the logs and events of the hand-over. Older supervisors omit it.
   */
  | { readonly type: 'yield'; readonly instance: string; readonly cause?: string }
  /**
   * Reports that the state of HMAC key rotation (key-rotation.ts) has changed. The supervisor has already written the
   * new state to its file.
   */
  | { readonly type: 'protections' }
  /**
   * Tells the VRRP process that the takeover can proceed. IPVS is then normally ready to forward existing connections
   * to the old MASTER, but the message is also sent if no forwarding was set up. This is the reply to the `relay`
   * message.
   */
  | { readonly type: 'relay-ready'; readonly instance: string }
  /**
   * Tells a former MASTER to remove the VIPs from the loopback, where it kept them to serve its existing connections.
   * The message is sent when those connections have all ended or have been synced to the new MASTER.
   */
  | { readonly type: 'end-lame-duck'; readonly instance: string }
  /** Tells a MASTER to announce its VIPs as after a second MASTER. Releases before 0.18.0 ignore it. */
  | { readonly type: 'reclaim'; readonly instance: string }
  /** Tells a new MASTER to announce its VIPs once more. Releases before 0.31.0 ignore it. */
  | { readonly type: 'announce'; readonly instance: string }
  /** Tells a MASTER to step down for another one that it cannot hear. Releases before 0.19.0 ignore it. */
  | { readonly type: 'concede'; readonly instance: string; readonly cause: string }
  /**
   * Starts or stops writing all VRRP events, and the actions that they cause, to a file for later replay
   * (event-recording-format.ts).
   */
  | { readonly type: 'record'; readonly on: boolean };

type DeepReadonly<Value> = Value extends string ? Value : { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> };

/**
 * The state of an instance in the format of the agent's API. The report types below are derived from this type. Its
 * fields are documented in model/status/vrrp-instance-state.ts.
 */
type ApiInstanceState = DeepReadonly<InstanceState>;

/**
 * The state of a tracker, without `error`. The supervisor adds that field, because the supervisor runs the scripts and
 * reads the files.
 */
export type TrackerReport = Omit<ApiInstanceState['trackers'][number], 'error'>;

export type HmacReport = NonNullable<ApiInstanceState['hmac']>;

export type UnknownRouterReport = NonNullable<ApiInstanceState['strangers']>[number];

/**
 * The state of an instance as the VRRP process reports it. The supervisor adds `speech` (the protocol parameters) from
 * the configuration.
 */
export interface InstanceReport extends Omit<ApiInstanceState, 'speech' | 'transitions' | 'trackers'> {
  /** The number of state changes of the instance. Older releases of the VRRP process omit this field and `trackers`. */
  readonly transitions?: number;
  readonly trackers?: readonly TrackerReport[];
}

interface ProcessStatus {
  /** Content hash of the running release. Older releases omit it. */
  readonly release?: string;
  /** Set if the kernel has refused real-time priority to the process. */
  readonly lacksRealtime?: true;
  /** Set while the process cannot keep up with its work (overload-guard.ts). */
  readonly isOverloaded?: true;
  readonly latenessMs: { readonly last: number; readonly worst: number };
}

/** The state of all instances. It is sent when the supervisor connects, after state transitions, and once a second. */
export interface FullReport extends ProcessStatus {
  readonly type: 'report';
  readonly offersChanges?: true;
  readonly instances: readonly InstanceReport[];
}

/** The fields of an instance that every advertisement changes. */
export type InstanceCounters = readonly [name: string, sent: number, received: number, lastAdvertAt: number | null];

/** What has changed since the last `report` or `changes` on this connection (report-changes.ts). */
export interface ReportChanges extends ProcessStatus {
  readonly type: 'changes';
  /** The instances in which more than the counters have changed. */
  readonly instances: readonly InstanceReport[];
  readonly counters: readonly InstanceCounters[];
}

/** The messages that the VRRP process sends to the supervisor. */
export type FromVrrp =
  /** Reply to `config`. If `error` is set, the previous configuration stays active. */
  | { readonly type: 'configured'; readonly error: string | null }
  /** Reply to `record`: the path of the file that the VRRP events are written to, or an error. */
  | {
      readonly type: 'recording';
      readonly path: string | null;
      readonly bytes: number;
      readonly error: string | null;
    }
  | FullReport
  | ReportChanges
  /**
   * Asks the supervisor to forward the packets of existing connections to the director whose address is `to`. The
   * instance is about to take over the MASTER role from that director.
   */
  | { readonly type: 'relay'; readonly instance: string; readonly to: string }
  /** A MASTER has heard another MASTER and keeps its role. */
  | { readonly type: 'lower-priority'; readonly instance: string; readonly cause: string; readonly priority: number }
  /**
   * Reports that a hand-over has started (`begun`), or that the instance stays MASTER because no peer took over
   * (`kept`).
   */
  | {
      readonly type: 'hand-over';
      readonly instance: string;
      readonly outcome: 'begun' | 'kept';
      readonly cause: string;
    }
  | {
      readonly type: 'transition';
      readonly instance: string;
      readonly from: string;
      readonly to: string;
      readonly cause: string;
      readonly at: number;
      /** The priority of the instance after the transition. lvsctl 0.1.0 and earlier omit this field. */
      readonly priority?: number;
    };
