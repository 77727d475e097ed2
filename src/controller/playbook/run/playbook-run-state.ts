/** The options and state shared by all parts of a playbook run. */
import type { Groups } from '../../inventory/host-pattern.ts';
import type { Connect } from '../../transport/ssh/connection.ts';
import type { ClusterOperations } from '../definition/cluster-operations.ts';
import type { LocalFile } from '../definition/module.ts';
import type { Play, Playbook, Task, Variables } from '../definition/playbook.ts';
import type { HostState } from './host-state.ts';
import type { PlayEvent } from './play-events.ts';

export interface PlayOptions {
  readonly connect: Connect;
  /** Variables from -e, which override all other variables. */
  readonly extraVars: Variables;
  readonly check: boolean;
  readonly diff: boolean;
  readonly verbosity: number;
  /** The tags given with --tags. Null selects all tasks except those tagged `never`. */
  readonly tags: readonly string[] | null;
  readonly skipTags: readonly string[];
  readonly emit: (event: PlayEvent) => void;
  readonly signal: AbortSignal;
  /** Returns true after a graceful stop was requested. No new task starts after that. */
  readonly stopping: () => boolean;
  /**
   * The operations on the LVS cluster that modules such as `drain` call. Null if the playbook runs without a topology.
   */
  readonly cluster: ClusterOperations | null;
  /** Reads a file relative to the playbook. @throws Error with a message for the operator */
  readonly localFile: (name: string, folders: readonly string[], maxBytes?: number) => LocalFile;
  /** Prompts the operator, for vars_prompt and the `pause` module. */
  readonly promptOperator: (question: string, isPrivate: boolean) => Promise<string | null>;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

export interface PlaybookRun {
  readonly options: PlayOptions;
  readonly playbook: Playbook;
  /** The state of every known host, keyed by host name and kept in order. */
  readonly hosts: ReadonlyMap<string, HostState>;
  /** The groups that host patterns can name. The implicit localhost counts as a group here. */
  readonly groups: Groups;
  /** The value of the variable `groups`. */
  readonly inventoryGroups: Readonly<Record<string, readonly string[]>>;
  /** Whether the playbook or the inventory uses Ansible facts, which then have to be gathered. */
  readonly needsFacts: boolean;
}

/**
 * The state of a play while it runs on one batch of hosts. The `serial` keyword splits the play's hosts into batches.
 */
export interface PlayBatch {
  readonly run: PlaybookRun;
  readonly play: Play;
  /** The vars_prompt answers and the play's vars. Task vars and vars_files override them. */
  readonly vars: readonly Variables[];
  /**
   * The variables from `vars_files` for each host, highest precedence first. The files are loaded on first use, because
   * their names may contain Ansible facts, which must be gathered first.
   */
  readonly files: Map<HostState, readonly Variables[]>;
  /** The tasks that exceeded a limit on template work, with the error. Each further host would take as long to fail. */
  readonly overLimit: Map<Task, string>;
  /** `targets` holds all hosts of the play, and `batch` the hosts of this batch. */
  readonly targets: readonly HostState[];
  readonly batch: readonly HostState[];
}
