/** What all parts of a run share. */
import type { Connect } from '../../transport/ssh/connection.ts';
import type { ClusterOperations } from '../definition/cluster-operations.ts';
import type { LocalFile } from '../definition/module.ts';
import type { Play, Playbook, Variables } from '../definition/playbook.ts';
import type { HostState } from './host-state.ts';
import type { PlayEvent } from './play-events.ts';

export interface PlayOptions {
  readonly connect: Connect;
  /** -e: above all others. */
  readonly extraVars: Variables;
  readonly check: boolean;
  readonly diff: boolean;
  readonly verbosity: number;
  /** null: all but `never`. */
  readonly tags: readonly string[] | null;
  readonly skipTags: readonly string[];
  readonly emit: (event: PlayEvent) => void;
  /** Everything is given up at once. */
  readonly signal: AbortSignal;
  /** Nothing new is begun. */
  readonly stopping: () => boolean;
  /** null: there is no topology. */
  readonly cluster: ClusterOperations | null;
  /** A file beside the playbook. @throws Error in one sentence */
  readonly localFile: (name: string, folders: readonly string[]) => LocalFile;
  /** Answers of vars_prompt. */
  readonly ask: (question: string, isPrivate: boolean) => Promise<string | null>;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

export interface PlaybookRun {
  readonly options: PlayOptions;
  readonly playbook: Playbook;
  /** All hosts that there are, in order. */
  readonly hosts: ReadonlyMap<string, HostState>;
  readonly groups: Variables;
  /** Whether facts are spoken of anywhere. */
  readonly needsFacts: boolean;
}

/** One play, for one batch of its hosts. */
export interface PlayBatch {
  readonly run: PlaybookRun;
  readonly play: Play;
  /** Below the tasks' own and vars_files: answers and vars. */
  readonly vars: readonly Variables[];
  /** vars_files by host, highest first, once they are asked for: their names may speak of facts. */
  readonly files: Map<HostState, readonly Variables[]>;
  /** All hosts that the play is for, and those of this batch. */
  readonly targets: readonly HostState[];
  readonly batch: readonly HostState[];
}
