/**
 * Messages between the VRRP process and the supervisor: newline-delimited JSON over a Unix stream socket on which the
 * VRRP process listens (/run/lvs-agent/vrrp.sock, mode 0600). Either side can restart on its own and may run a
 * different release. On connection, the VRRP process sends a full `report` and the supervisor sends `tracking`.
 */
import type { Config } from '../../../model/config/config.ts';
import type { Hold } from './takeover-hold.ts';

export type TrackerState = 'up' | 'down' | 'unknown';
export type TrackerKind = 'interface' | 'script' | 'service' | 'file';

/** Supervisor → VRRP process. */
export type ToVrrp =
  /** The configuration has changed and its file is already written. Secrets are resolved. */
  | { readonly type: 'config'; readonly config: Config }
  /**
   * The state of all trackers, by name. A service is up while enough realservers are healthy. A file (keyed by path) is
   * down while it exists. Older supervisors omit `files`.
   */
  | {
      readonly type: 'tracking';
      readonly scripts: Readonly<Record<string, TrackerState>>;
      readonly services: Readonly<Record<string, TrackerState>>;
      readonly files?: Readonly<Record<string, TrackerState>>;
    }
  /** Opens the start gate: IPVS is programmed and the first health check results are available. */
  | { readonly type: 'ready' }
  /** The complete list of holds. It replaces the previous list. */
  | { readonly type: 'holds'; readonly holds: readonly Hold[] }
  /** Step down: hand over this instance and its sync group. They stay MASTER if no peer takes over. */
  | { readonly type: 'yield'; readonly instance: string }
  /** The HMAC key rotation state (key-rotation.ts) has changed and its file is already written. */
  | { readonly type: 'protections' }
  /** Reply to `relay`. */
  | { readonly type: 'relay-ready'; readonly instance: string }
  /** No connections to the instance's VIPs remain here, or the successor knows them all. */
  | { readonly type: 'end-lame-duck'; readonly instance: string }
  /** Starts or stops a recording (recording-format.ts). */
  | { readonly type: 'record'; readonly on: boolean };

/** One thing that an instance tracks. */
export interface TrackerReport {
  readonly kind: TrackerKind;
  /** Of a file, its path. */
  readonly name: string;
  readonly weight: number;
  /** As it was told: of a file, down while it exists. */
  readonly state: TrackerState;
  /** Whether it counts as down, with `reverse`. */
  readonly isDown: boolean;
}

/** How the advertisements of an instance are signed; of keys, their numbers. */
export interface HmacReport {
  /** As the configuration says; off: it says nothing, and others may still sign. */
  readonly mode: 'receive' | 'permissive' | 'enforce' | 'off';
  /** Of the configured key. */
  readonly keyId: number | null;
  /** Of what it signs with; null: it does not sign. */
  readonly signsWith: number | null;
  /** Whether only what is configured is sent: all others have the same configuration. */
  readonly agreed: boolean;
  /** Whether only what is configured is believed. */
  readonly settled: boolean;
  /** When one was last believed that the configuration alone would not believe, epoch ms; null: never. */
  readonly formerAt: number | null;
}

/** Somebody who speaks for the VRID and is none of us, or is and says something else; times are epoch ms. */
export interface UnknownRouterReport {
  readonly source: string;
  /** A director of the topology, or a peer. */
  readonly isKnown: boolean;
  readonly version: 2 | 3;
  readonly priority: number;
  readonly addresses: readonly string[];
  readonly since: number;
  readonly at: number;
}

/** One instance as the VRRP process sees it; the same fields as `vrrp.instances` of the agent's state. */
export interface InstanceReport {
  readonly name: string;
  readonly vrid: number;
  readonly version: 2 | 3;
  readonly interface: string;
  readonly state: 'INIT' | 'BACKUP' | 'MASTER' | 'FAULT';
  readonly since: number;
  readonly cause: string;
  readonly priority: number;
  readonly basePriority: number;
  readonly vips: readonly string[];
  readonly master: string | null;
  readonly advertIntervalMs: number;
  readonly advertsSent: number;
  readonly advertsReceived: number;
  readonly dropped: Readonly<Record<string, number>>;
  readonly waitingFor: string | null;
  /** Changes of state since the process started. This and what follows is not told by a process of an earlier release. */
  readonly transitions?: number;
  readonly trackers?: readonly TrackerReport[];
  /** Of its advertisements. */
  readonly source?: string;
  /** The interface that its addresses are on, with the virtual router's own MAC; absent: none. */
  readonly virtualMac?: { readonly interface: string; readonly mac: string };
  /** The last advertisement that counted; `at` is epoch ms. */
  readonly lastAdvert?: { readonly source: string; readonly priority: number; readonly at: number } | null;
  /** The last one that was not believed, by reason. */
  readonly lastDropped?: Readonly<Record<string, { readonly source: string; readonly at: number }>>;
  /** null: nothing is signed. */
  readonly hmac?: HmacReport | null;
  /** MASTER that has sent priority 0, and serves on until another advertises or the deadline is over. */
  readonly handingOver?: { readonly since: number; readonly deadline: number; readonly cause: string } | undefined;
  /** Its addresses are on the loopback, silent, for connections that only this director knows. */
  readonly lameDuckUntil?: number | undefined;
  /** Foreign owners of its addresses, found before it served; releases of lvsctl 0.1.0 and earlier tell neither these nor strangers. */
  readonly owners?: readonly { readonly address: string; readonly interface: string; readonly mac: string | null }[];
  readonly strangers?: readonly UnknownRouterReport[];
}

/** VRRP process → supervisor. */
export type FromVrrp =
  /** Reply to `config`. If `error` is set, the previous configuration stays active. */
  | { readonly type: 'configured'; readonly error: string | null }
  /** Reply to `record`: the path of the recording, or an error. */
  | {
      readonly type: 'recording';
      readonly path: string | null;
      readonly bytes: number;
      readonly error: string | null;
    }
  /** Sent on connection, at every transition and once a second. */
  | {
      readonly type: 'report';
      /** Content hash of the running release. Older releases omit it. */
      readonly release?: string;
      readonly latenessMs: { readonly last: number; readonly worst: number };
      readonly instances: readonly InstanceReport[];
    }
  /**
   * The instance is about to take over from the director at `to`. The supervisor must relay existing connections to
   * that director.
   */
  | { readonly type: 'relay'; readonly instance: string; readonly to: string }
  /** A hand-over has started (`begun`), or no peer took over (`kept`). */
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
      /** The priority after the transition. lvsctl 0.1.0 and earlier omit it. */
      readonly priority?: number;
    };
