/** Waits until a host can serve clients again after its maintenance. */

import type { Config } from '../../../model/config/config.ts';
import { findReadState } from '../../../model/status/director-view.ts';
import { formatResync, isUnderWay, RESYNC_LIMIT_MS } from '../../../model/status/resync.ts';
import { awaitResync } from '../failover/await-resync.ts';
import { describeResyncCaveat } from '../failover/connection-caveats.ts';
import { type PollClock, pollUntil } from '../poll-clock.ts';
import type { MaintainedHost } from './batches.ts';
import { type DirectorConnections, fetchState } from './director-connections.ts';
import { findHostProblem, listDownTrackers } from './host-health.ts';
import { type HostProblem, type MaintenanceVerifier, summarizeFailures } from './maintenance-verifier.ts';
import { runStep } from './step-progress.ts';

const DEFAULT_HEALTH_TIMEOUT_MS = 300_000;
/**
 * How long to wait for the paths to work. The health checks already pass at this point, so only a VIP or a service
 * without checks can still be starting.
 */
const DEFAULT_PATH_TIMEOUT_MS = 30_000;
const POLL_MS = 1_000;

export interface ReadinessOptions {
  readonly config: Config;
  readonly connections: DirectorConnections;
  readonly verifier: MaintenanceVerifier;
  /** The time limit of each wait, or null for the defaults. */
  readonly timeoutMs: number | null;
  readonly reporter: { doing(host: string, what: string): void; warn(message: string): void };
  readonly signal: AbortSignal;
  readonly time: PollClock;
}

/**
 * @param excused - the trackers that may stay down (`listExcusedTrackers`)
 * @returns null once the host passes its checks and its paths work, or the problem after a timeout or abort
 */
export async function waitUntilReady(
  run: ReadinessOptions,
  host: MaintainedHost,
  excused: ReadonlySet<string>,
): Promise<HostProblem | null> {
  const { config, connections, verifier } = run;
  const inStep = (
    step: 'checking health' | 'testing paths',
    defaultMs: number,
    read: () => Promise<HostProblem | null>,
  ) => {
    const timeoutMs = run.timeoutMs ?? defaultMs;
    return runStep(run, { step, hosts: [host.name], timeoutMs }, (doing) =>
      pollUntil({
        time: run.time,
        signal: run.signal,
        intervalMs: POLL_MS,
        timeoutMs,
        read,
        isDone: (problem) => problem === null,
        onWait: (problem) => doing(host.name, problem?.why ?? ''),
      }),
    );
  };
  const backAt = new Map<string, number>();
  let stillDown: readonly string[] = [];
  const unhealthy = await inStep('checking health', DEFAULT_HEALTH_TIMEOUT_MS, async () => {
    const views = await connections.views();
    const state = host.isDirector ? findReadState(views, host.name) : null;
    const why = findHostProblem(config, views, host, backAt) ?? listDownTrackers(state, excused)[0];
    stillDown = listDownTrackers(state, new Set());
    return why === undefined ? null : { why, hints: [] };
  });
  if (unhealthy !== null) return { ...unhealthy, why: `not healthy after maintenance: ${unhealthy.why}` };
  for (const alarm of stillDown)
    run.reporter.warn(
      `${host.name}: ${alarm}; lvsctl does not wait for it, because it was down here or on all BACKUPs before`,
    );
  const progress = host.isDirector ? await waitForResync(run, host.name) : null;
  if (progress !== null)
    return { why: `does not know all connections yet: ${progress}`, hints: ['lvsctl status shows the progress'] };
  const broken = await inStep('testing paths', DEFAULT_PATH_TIMEOUT_MS, async () =>
    summarizeFailures([
      ...(host.isDirector ? await verifier.verifyDirector(host.name) : []),
      ...(host.drainTarget === null ? [] : await verifier.verifyRealserver(host.drainTarget)),
    ]),
  );
  return broken && { ...broken, why: `cannot serve clients after maintenance: ${broken.why}` };
}

/** Until the resync ends, a failure of the MASTER would lose idle connections. */
async function waitForResync(run: ReadinessOptions, director: string): Promise<string | null> {
  const { connections, time, signal } = run;
  // The agent ends a resync at its limit, which it counts from an earlier moment.
  const timeoutMs = run.timeoutMs ?? RESYNC_LIMIT_MS;
  const resyncs = await runStep(run, { step: 'checking health', hosts: [director], timeoutMs }, (doing) =>
    awaitResync({
      time,
      signal,
      timeoutMs,
      readState: () =>
        fetchState({ connections, time, doing: run.reporter.doing, stopping: () => signal.aborted }, director),
      doing: (what) => doing(director, what),
    }),
  );
  const unfinished = resyncs.find(isUnderWay);
  if (unfinished !== undefined) return formatResync(unfinished);
  for (const resync of resyncs) run.reporter.warn(describeResyncCaveat(director, resync));
  return null;
}
