/**
 * The operations on the LVS cluster, such as drain and failover, that playbook modules can call. The lvsctl command
 * that runs the playbook supplies the implementation.
 */
import type { ApplyPhase } from '../../jobs/apply/phases.ts';
import type { TimeoutAction } from '../../steps/drain/drain-plan.ts';
import type { ModuleResult } from './module-result.ts';

export type ResultsByHost = ReadonlyMap<string, ModuleResult>;

interface CheckModeOption {
  /** Check mode: report what would change without changing anything. */
  readonly check: boolean;
}

export interface DrainTaskOptions extends CheckModeOption {
  /** The services in which to drain the realservers. Null means all services. */
  readonly services: readonly string[] | null;
  /** Whether to wait until the realservers have no connections left. */
  readonly wait: boolean;
  /** How long to wait for the connections to end. Null means the drain timeout configured for the services. */
  readonly timeoutMs: number | null;
  /** Null means the `drain.on_timeout` of the services. */
  readonly onTimeout: TimeoutAction | null;
  readonly reason: string;
  /** Whether to drain even if a service would lose its quorum. */
  readonly force: boolean;
}

export interface UndrainTaskOptions extends CheckModeOption {
  /** The services in which to remove the drain. Null means all services. */
  readonly services: readonly string[] | null;
  /**
   * If set, only drains that were created with this reason text are removed. If null, drains are removed regardless of
   * their reason.
   */
  readonly reason: string | null;
  /** Whether to undrain without verifying the paths. */
  readonly force: boolean;
}

export interface FailoverTaskOptions extends CheckModeOption {
  /** The VRRP instance to fail over. Null means every instance for which the director is MASTER. */
  readonly instance: string | null;
  readonly to: string | null;
  readonly back: boolean;
  /** Whether to accept a director that serves the clients worse than the current MASTER. */
  readonly force: boolean;
  /** How long to wait until the connections are synchronized to the new MASTER. */
  readonly waitMs: number;
}

/** The equivalents of the options `--allow-removals`, `--allow-downgrade` and `--force` of `lvsctl apply`. */
export interface ApplyOverrides {
  readonly removals: number;
  readonly allowsDowngrade: boolean;
  readonly force: boolean;
}

export interface ClusterOperations {
  /** Runs one part of `lvsctl apply`, such as configuring the directors, on the given hosts. */
  readonly apply: (
    part: ApplyPhase,
    hosts: readonly string[],
    check: boolean,
    overrides?: ApplyOverrides,
  ) => Promise<ResultsByHost>;
  /** Removes what `lvsctl apply` installed on these hosts, while the other hosts keep serving. */
  readonly undo: (hosts: readonly string[], check: boolean) => Promise<ResultsByHost>;
  readonly drain: (realservers: readonly string[], options: DrainTaskOptions) => Promise<ResultsByHost>;
  readonly undrain: (realservers: readonly string[], options: UndrainTaskOptions) => Promise<ResultsByHost>;
  readonly failover: (director: string, options: FailoverTaskOptions) => Promise<ModuleResult>;
  /**
   * Waits until the hosts are healthy or the timeout expires.
   * @returns a description of the problem for each host that is still unhealthy after the timeout
   */
  readonly waitUntilHealthy: (hosts: readonly string[], timeoutMs: number) => Promise<ReadonlyMap<string, string>>;
  /**
   * Watches the hosts until the playbook ends, and first lets them serve for `forMs`, or for the default time.
   * @returns the results of the hosts that have failed by then
   */
  readonly watch: (hosts: readonly string[], forMs: number | null) => Promise<ResultsByHost>;
}
