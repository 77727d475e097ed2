/** The input of a maintenance run. */
import type { Config } from '../../../model/config/config.ts';
import type { PollClock } from '../../reach/poll-clock.ts';
import type { TimeoutAction } from '../../steps/drain/drain-plan.ts';
import type { OpenRealserver } from '../../steps/drain/realserver-sockets.ts';
import type { BatchSize } from '../../steps/run/batch-size.ts';
import type { MaintainedHost } from './batches.ts';
import type { DirectorConnections } from './director-connections.ts';
import type { MaintenanceWork, Perform, WorkContext, WorkResult } from './maintenance-task.ts';
import type { MaintenanceVerifier } from './maintenance-verifier.ts';

export interface MaintenanceOptions {
  readonly config: Config;
  readonly hosts: readonly MaintainedHost[];
  readonly connections: DirectorConnections;
  readonly work: MaintenanceWork;
  /** Runs on a host that has failed. */
  readonly undo: MaintenanceWork | null;
  /** Succeeds for a host that needs the work, and exits with code 1 for one that does not. */
  readonly onlyIf: Perform | null;
  /** Gets the hosts of the batch that has just served, or none before the first batch. */
  readonly gate: ((hosts: readonly string[], context: WorkContext) => Promise<WorkResult>) | null;
  /** How long each batch must serve. If null, only the first batch must, for 30 seconds. */
  readonly minHealthyMs: number | null;
  readonly verifier: MaintenanceVerifier;
  readonly owner: string;
  readonly serial: readonly BatchSize[];
  readonly maxFail: number;
  /** Skips the test of the notify commands on a new MASTER. */
  readonly force: boolean;
  /**
   * The timeout for each wait: for draining, the maintenance work, health checks and the paths. If null,
   * the defaults are the services' `drain.timeout` for draining, 30 minutes for the work, 5 minutes for health
   * checks, and 30 seconds for the paths.
   */
  readonly timeoutMs: number | null;
  /** Replaces `timeoutMs` for the drain. */
  readonly drainTimeoutMs: number | null;
  /** If null, the `drain.on_timeout` of the services decides. */
  readonly onDrainTimeout: TimeoutAction | null;
  readonly openRealserver: OpenRealserver;
  readonly reporter: MaintenanceReporter;
  /** Returns true once no new work may start. */
  readonly stopping: () => boolean;
  readonly signal: AbortSignal;
  readonly time: PollClock;
}

/** Receives the progress of a maintenance run and the output of its hosts, line by line. */
export interface MaintenanceReporter {
  doing(host: string, what: string): void;
  done(host: string, what: string, finish: 'good' | 'changed' | 'bad' | 'attention'): void;
  line(text: string): void;
  warn(message: string): void;
  onOutput(host: string, line: string): void;
}
