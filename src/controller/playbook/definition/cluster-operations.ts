/** What playbooks may do to the cluster of a topology; whoever runs a playbook brings it along. */
import type { ApplyPhase } from '../../cluster/apply/phases.ts';
import type { ModuleResult } from './module.ts';

/** One a host. */
export type ResultsByHost = ReadonlyMap<string, ModuleResult>;

interface CheckModeOption {
  /** Change nothing, and tell what would change. */
  readonly check: boolean;
}

export interface DrainTaskOptions extends CheckModeOption {
  /** null: all. */
  readonly services: readonly string[] | null;
  /** Until they are empty. */
  readonly wait: boolean;
  /** null: the services' own. */
  readonly timeoutMs: number | null;
  readonly reason: string;
  /** Also where a quorum would be lost. */
  readonly force: boolean;
}

export interface UndrainTaskOptions extends CheckModeOption {
  /** null: all. */
  readonly services: readonly string[] | null;
  /** Only what was drained for it; null: whatever for. */
  readonly reason: string | null;
}

export interface FailoverTaskOptions extends CheckModeOption {
  /** null: every role that it has. */
  readonly instance: string | null;
  readonly to: string | null;
  readonly back: boolean;
  /** How long the successor's knowledge of connections is waited for. */
  readonly waitMs: number;
}

export interface ClusterOperations {
  /** @param removals as `--allow-removals` */
  readonly apply: (
    part: ApplyPhase,
    hosts: readonly string[],
    check: boolean,
    removals?: number,
  ) => Promise<ResultsByHost>;
  /** What apply did there goes, while the others go on serving. */
  readonly undo: (hosts: readonly string[], check: boolean) => Promise<ResultsByHost>;
  readonly drain: (realservers: readonly string[], options: DrainTaskOptions) => Promise<ResultsByHost>;
  readonly undrain: (realservers: readonly string[], options: UndrainTaskOptions) => Promise<ResultsByHost>;
  readonly failover: (director: string, options: FailoverTaskOptions) => Promise<ModuleResult>;
  /** @returns host → why it is not well, for those that are not by then */
  readonly waitUntilHealthy: (hosts: readonly string[], timeoutMs: number) => Promise<ReadonlyMap<string, string>>;
}
