/** The work that rolling maintenance does on a drained host: a command on the host or the controller, or a playbook. */
import type { HostFailure } from '../../reach/host-failure.ts';
import type { PollClock } from '../../reach/poll-clock.ts';

export type WorkResult =
  | { readonly outcome: 'done'; readonly note: string | null }
  /** `status` is the exit status of a command that has run to its end. */
  | { readonly outcome: 'failed'; readonly failure: HostFailure; readonly status?: number }
  /** lvsctl stopped waiting. The work may still be running on the host. */
  | { readonly outcome: 'left'; readonly note: string };

/** Runs a command or a playbook for the hosts. Failures of hosts are returned, not thrown. */
export type Perform = (hosts: readonly string[], context: WorkContext) => Promise<ReadonlyMap<string, WorkResult>>;

export interface MaintenanceWork {
  /** Describes the work, for progress output and `lvsctl status`. */
  readonly what: string;
  /** Returns when an earlier run completed the work on each host, in epoch ms. The host may not have passed its tests. */
  finished(hosts: readonly string[]): Promise<ReadonlyMap<string, number>>;
  /** Lists the hosts on which an earlier run started the work within the last day, whatever its result. */
  begun(hosts: readonly string[]): Promise<readonly string[]>;
  readonly perform: Perform;
  /** Deletes the files that mark the work as done on the hosts. Called after a complete run. */
  forget(hosts: readonly string[]): Promise<void>;
}

export interface WorkContext {
  readonly timeoutMs: number;
  readonly doing: (host: string, what: string) => void;
  readonly onOutput: (host: string, line: string) => void;
  /** Aborts waiting for the work. */
  readonly signal: AbortSignal;
  readonly time: PollClock;
}
