/**
 * Messages between the VRRP process and the supervisor: newline-delimited JSON over a Unix stream socket on which the
 * VRRP process listens (/run/lvs-agent/vrrp.sock, mode 0600). Either side can restart on its own and may run a
 * different release. On connection, the VRRP process sends a full `report` and the supervisor sends `tracking`.
 */
import type { Config } from '../../../model/config/config.ts';
import type { InstanceState } from '../../../model/status/agent-state.ts';
import type { Hold } from './takeover-hold.ts';
import type { TrackerState } from './tracked-state.ts';

export type TrackerKind = TrackerReport['kind'];

/** The messages that the supervisor sends to the VRRP process. */
export type ToVrrp =
  /**
   * Delivers a changed configuration. The supervisor has already written the configuration file, and has replaced
   * references to secrets with their values.
   */
  | { readonly type: 'config'; readonly config: Config }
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
  /**
   * Reports the state of all instances. This message is sent when the supervisor connects, at every state transition,
   * and once a second.
   */
  | {
      readonly type: 'report';
      /** Content hash of the running release. Older releases omit it. */
      readonly release?: string;
      /** Set if the kernel has refused real-time priority to the process. */
      readonly lacksRealtime?: true;
      readonly latenessMs: { readonly last: number; readonly worst: number };
      readonly instances: readonly InstanceReport[];
    }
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
