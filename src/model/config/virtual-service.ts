/** Virtual services, their realservers and checks. */
import type { Address } from '../address.ts';
import type { Argv } from './vrrp-instance.ts';

export type Protocol = 'tcp' | 'udp' | 'sctp';
export type Mode = 'dr' | 'nat' | 'tun';
export type SchedulerName =
  | 'rr' | 'wrr' | 'lc' | 'wlc' | 'lblc' | 'lblcr' | 'sh' | 'dh' | 'sed' | 'nq' | 'mh' | 'fo' | 'ovf'; // biome-ignore format: a list of words

export interface Listener {
  readonly address: Address;
  /** 0: any port (persistent services only). */
  readonly port: number;
  readonly protocol: Protocol;
}

export interface ServiceConfig {
  readonly name: string;
  readonly listen: readonly Listener[];
  /** If set, all listeners form one IPVS service on this firewall mark. `auto` is already resolved to a number. */
  readonly mark: number | null;
  readonly mode: Mode;
  readonly tunnel: { readonly type: 'ipip' | 'gue' | 'gre'; readonly port: number; readonly checksum: boolean };
  readonly scheduler: SchedulerName;
  /** The `port` flag of sh and mh. */
  readonly schedulerPort: boolean;
  /** The fallback flag of sh and mh. Enabled unless the topology sets `fallback: false`. */
  readonly schedulerFallback: boolean;
  readonly onePacket: boolean;
  readonly persistence: { readonly timeoutMs: number; readonly netmask: number } | null;
  readonly realservers: readonly DestinationConfig[];
  readonly start: 'up' | 'down';
  readonly onFail: { readonly action: 'quiesce' | 'remove'; readonly afterMs: number };
  readonly slowStartMs: number;
  readonly drain: { readonly timeoutMs: number; readonly persistent: 'move' | 'wait' };
  readonly quorum: {
    readonly weight: number;
    readonly hysteresis: number;
    readonly up: Argv | null;
    readonly down: Argv | null;
    readonly onStop: 'down' | 'none';
  };
  /**
   * Fail-open threshold (0–1): if this share of realservers fails within one interval, the last healthy set keeps
   * serving. 1 disables it.
   */
  readonly failOpenShare: number;
  readonly sorry: SorryConfig | null;
  readonly notify: { readonly up: Argv | null; readonly down: Argv | null; readonly user: string };
  readonly onlyWhenMaster: boolean;
}

/** A realserver with its settings in one service. */
export interface DestinationConfig {
  /** The realserver's name. */
  readonly name: string;
  readonly address: Address;
  /**
   * The destination port; null uses each listener's port. Only NAT can change it. With a firewall mark it defaults to 0
   * (unchanged).
   */
  readonly port: number | null;
  readonly weight: number;
  /** Connection limits; 0 means no limit. */
  readonly upperThreshold: number;
  readonly lowerThreshold: number;
  /** The service's checks followed by the realserver's own. All must pass. */
  readonly checks: readonly CheckConfig[];
}

export type SorryConfig =
  | { readonly kind: 'local' }
  | {
      readonly kind: 'host';
      readonly address: Address;
      readonly port: number | null;
      readonly mode: Mode;
      readonly quiesce: boolean;
      readonly checks: readonly CheckConfig[];
    };

/** The schedule of a check and its rise and retry counts. */
export interface CheckTiming {
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Retries after a failed probe before the realserver is marked down. */
  readonly retries: number;
  readonly retryDelayMs: number;
  /** Consecutive successes before a failed realserver is marked up. */
  readonly rise: number;
  /** The first probe is delayed by a random time up to this value. */
  readonly warmupMs: number;
}

/** The target and source of a probe. A null address or port means that of the realserver. */
export interface CheckTarget {
  readonly address: Address | null;
  readonly port: number | null;
  readonly from: { readonly address: Address | null; readonly port: number } | null;
  readonly mark: number | null;
  readonly via: 'rip' | 'vip';
}

export interface HttpExpectation {
  readonly path: string;
  readonly host: string | null;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Inclusive ranges. */
  readonly status: readonly (readonly [number, number])[];
  readonly md5: string | null;
  readonly sha256: string | null;
  /** A regular expression that the body must match. */
  readonly body: string | null;
}

export type CheckKind =
  | { readonly kind: 'tcp' }
  | { readonly kind: 'ping' }
  | ({ readonly kind: 'http' } & HttpExpectation)
  | ({
      readonly kind: 'https';
      readonly sni: string | null;
      readonly verify: boolean;
      readonly expiresWithinMs: number | null;
    } & HttpExpectation)
  | { readonly kind: 'smtp'; readonly helo: string | null }
  | { readonly kind: 'dns'; readonly name: string; readonly type: string; readonly expect: string | null }
  | { readonly kind: 'udp'; readonly sendHex: string; readonly expectHex: string | null }
  | { readonly kind: 'script'; readonly run: Argv; readonly setsWeight: boolean; readonly user: string }
  | { readonly kind: 'file'; readonly path: string };

export type CheckConfig = CheckKind & { readonly timing: CheckTiming; readonly target: CheckTarget };
