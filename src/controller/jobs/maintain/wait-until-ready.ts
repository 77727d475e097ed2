/** Waits until a host can serve clients again after its maintenance. */

import { findReadState } from '../../../model/status/director-view.ts';
import { formatResync, isUnderWay, RESYNC_LIMIT_MS } from '../../../model/status/resync.ts';
import { pollUntil } from '../../reach/poll-clock.ts';
import { awaitResync } from '../../steps/failover/await-resync.ts';
import { describeResyncCaveat } from '../../steps/failover/connection-caveats.ts';
import type { MaintainedHost } from './batches.ts';
import { fetchState } from './director-connections.ts';
import { findHostProblem, listDownTrackers } from './host-health.ts';
import { type HostProblem, summarizeFailures } from './maintenance-verifier.ts';
import { type StepContext, withCountdown } from './step-runner.ts';

const DEFAULT_HEALTH_TIMEOUT_MS = 300_000;
/** The checks already pass at this point, so only a VIP or a service without checks can still be starting. */
const DEFAULT_PATH_TIMEOUT_MS = 30_000;
const POLL_MS = 1_000;

/** @returns null once the host passes its checks, or the problem after a timeout or abort */
export async function awaitHealth(context: StepContext, host: MaintainedHost): Promise<HostProblem | null> {
  const { run, cycle } = context.rollout;
  const backAt = new Map<string, number>();
  let stillDown: readonly string[] = [];
  const unhealthy = await pollProblem(context, host, 'checking health', DEFAULT_HEALTH_TIMEOUT_MS, async () => {
    const views = await run.connections.views();
    const state = host.isDirector ? findReadState(views, host.name) : null;
    const why =
      findHostProblem(run.config, views, host, backAt) ??
      listDownTrackers(state, cycle.getExcusedTrackers(host.name))[0];
    stillDown = listDownTrackers(state, new Set());
    return why === undefined ? null : { why, hints: [] };
  });
  if (unhealthy !== null) return { ...unhealthy, why: `not healthy after maintenance: ${unhealthy.why}` };
  for (const alarm of stillDown)
    run.reporter.warn(
      `${host.name}: ${alarm}; lvsctl does not wait for it, because it was down here or on all BACKUPs before`,
    );
  const progress = host.isDirector ? await waitForResync(context, host.name) : null;
  if (progress === null) return null;
  return { why: `does not know all connections yet: ${progress}`, hints: ['lvsctl status shows the progress'] };
}

/** @returns null once the host's paths work, or the problem after a timeout or abort */
export async function awaitPaths(context: StepContext, host: MaintainedHost): Promise<HostProblem | null> {
  const { verifier } = context.rollout.run;
  const broken = await pollProblem(context, host, 'testing paths', DEFAULT_PATH_TIMEOUT_MS, async () =>
    summarizeFailures([
      ...(host.isDirector ? await verifier.verifyDirector(host.name) : []),
      ...(host.drainTarget === null ? [] : await verifier.verifyRealserver(host.drainTarget)),
    ]),
  );
  return broken && { ...broken, why: `cannot serve clients after maintenance: ${broken.why}` };
}

function pollProblem(
  context: StepContext,
  { name }: MaintainedHost,
  activity: string,
  defaultMs: number,
  read: () => Promise<HostProblem | null>,
): Promise<HostProblem | null> {
  const { time, signal, timeoutMs: chosenMs } = context.rollout.run;
  const timeoutMs = chosenMs ?? defaultMs;
  return withCountdown(context, activity, timeoutMs, (doing) =>
    pollUntil({
      time,
      signal,
      intervalMs: POLL_MS,
      timeoutMs,
      read,
      isDone: (problem) => problem === null,
      onWait: (problem) => doing(name, problem?.why ?? ''),
    }),
  );
}

/** Until the resync ends, a failure of the MASTER would lose idle connections. */
async function waitForResync(context: StepContext, director: string): Promise<string | null> {
  const { run } = context.rollout;
  const { connections, time, signal } = run;
  // The agent ends a resync at its limit, which it counts from an earlier moment.
  const timeoutMs = run.timeoutMs ?? RESYNC_LIMIT_MS;
  const resyncs = await withCountdown(context, 'checking health', timeoutMs, (doing) =>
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
