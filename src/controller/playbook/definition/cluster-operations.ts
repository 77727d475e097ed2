/** What playbooks may do to the cluster of a topology; whoever runs a playbook brings it along. */
import type { ModuleResult } from './module.ts';

/** One a host. */
export type Results = ReadonlyMap<string, ModuleResult>;

/** The parts of an apply, in the order in which it does them. */
export type Part = 'realservers' | 'agents' | 'directors' | 'rest';

interface Checked {
  /** Change nothing, and tell what would change. */
  readonly check: boolean;
}

export interface DrainWish extends Checked {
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

export interface UndrainWish extends Checked {
  /** null: all. */
  readonly services: readonly string[] | null;
  /** Only what was drained for it; null: whatever for. */
  readonly reason: string | null;
}

export interface FailoverWish extends Checked {
  /** null: every role that it has. */
  readonly instance: string | null;
  readonly to: string | null;
  readonly back: boolean;
  /** How long the successor's knowledge of connections is waited for. */
  readonly waitMs: number;
}

export interface Cluster {
  /** @param removals as `--allow-removals` */
  readonly apply: (part: Part, hosts: readonly string[], check: boolean, removals?: number) => Promise<Results>;
  /** What apply did there goes, while the others go on serving. */
  readonly undo: (hosts: readonly string[], check: boolean) => Promise<Results>;
  readonly drain: (realservers: readonly string[], wish: DrainWish) => Promise<Results>;
  readonly undrain: (realservers: readonly string[], wish: UndrainWish) => Promise<Results>;
  readonly failover: (director: string, wish: FailoverWish) => Promise<ModuleResult>;
  /** @returns host → why it is not well, for those that are not by then */
  readonly untilHealthy: (hosts: readonly string[], timeoutMs: number) => Promise<ReadonlyMap<string, string>>;
}
