/** Drains and undrains realservers for maintenance. drain/work-drains.ts decides what happens to other overrides. */

import type { ReadDirector } from '../../../model/status/director-view.ts';
import { FatalHostError, type HostFailure } from '../../reach/host-failure.ts';
import type { PollClock } from '../../reach/poll-clock.ts';
import { type DrainOptions, drain, type RealserverDrainResult } from '../../steps/drain/drain.ts';
import { formatClients } from '../../steps/drain/drain-messages.ts';
import { type DrainTarget, getDrainTimeout } from '../../steps/drain/drain-plan.ts';
import { formatMaintenanceReason, MAINTENANCE_CLAIM } from '../../steps/drain/maintenance-drains.ts';
import { formatRemaining } from '../../steps/drain/progress.ts';
import { releaseDrains } from '../../steps/drain/undrain.ts';
import { planDrainRelease, planWorkDrains } from '../../steps/drain/work-drains.ts';
import { type DirectorConnections, type DirectorWait, fetchAllStates } from './director-connections.ts';
import type { HostProblem } from './maintenance-verifier.ts';

/** An agent restart or a lost connection costs one attempt. An agent that rejects the drain will do so again. */
const MAX_ATTEMPTS = 5;
const RETRY_MS = 1_000;

export interface MaintenanceDrainOptions
  extends Omit<DrainOptions, 'targets' | 'requests' | 'directors' | 'absent' | 'waitMs'> {
  readonly connections: DirectorConnections;
  /** A description of the maintenance work. This text becomes part of the reason that is stored with the drain. */
  readonly what: string;
  /** How long to wait for connections to end. If null, the `drain.timeout` of the services is used. */
  readonly timeoutMs: number | null;
  readonly warn: (message: string) => void;
  readonly time: PollClock;
}

/**
 * Drains the realservers and waits for their connections to end.
 * @returns the drains once the work may start, otherwise the reason why it may not
 */
export async function drainForMaintenance(
  options: MaintenanceDrainOptions,
  targets: readonly DrainTarget[],
): Promise<readonly RealserverDrainResult[] | HostProblem> {
  const { config, connections, time, what, stopping } = options;
  if (targets.length === 0) return [];
  const waitMs = options.timeoutMs ?? getDrainTimeout(config, targets);
  const deadline = time.now() + waitMs;
  for (let attempt = 1; ; attempt++) {
    const states = await fetchAllStates(options);
    // The wait for the directors can be long, so the choice of this batch may be outdated.
    if (options.isHarmful?.(states)) return { why: 'the drain is no longer safe', hints: [] };
    const { realservers, failures, warnings } = await drain({
      ...options,
      targets,
      directors: connections.agents(),
      requests: planWorkDrains(states, targets, formatMaintenanceReason(what), MAINTENANCE_CLAIM),
      waitMs: Math.max(0, deadline - time.now()),
    });
    for (const warning of warnings) options.warn(warning);
    const unfinished = realservers.find(({ outcome }) => !['empty', 'continued', 'unknown'].includes(outcome));
    if (unfinished !== undefined) return describeIncompleteDrain(unfinished, waitMs);
    const [failure] = failures;
    if (failure === undefined && realservers.every(({ outcome }) => outcome !== 'unknown')) return realservers;
    // A director that failed during the drain may still be sending traffic to the realservers.
    if (attempt === MAX_ATTEMPTS || stopping()) return describeFailure(failure);
    await time.pause(RETRY_MS);
  }
}

function describeFailure(failure: HostFailure | undefined): HostProblem {
  return { why: failure?.message ?? 'no director is responding', hints: failure?.hints ?? [] };
}

function describeIncompleteDrain(result: RealserverDrainResult, waitMs: number): HostProblem {
  const { realserver, outcome, connections, left } = result;
  const remaining = connections ? formatClients(result) : formatRemaining(left);
  if (outcome === 'timeout')
    return {
      why: `${realserver} is not empty after ${Math.round(waitMs / 1000)} s; remaining: ${remaining}`,
      hints: [
        'to wait longer, use --drain-timeout',
        'for connections that never end, use --on-drain-timeout continue, or set drain.on_timeout: continue',
      ],
    };
  const why =
    outcome === 'ended'
      ? `cannot continue: ${realserver} is no longer drained; see \`lvsctl events --realserver ${realserver}\``
      : `interrupted while ${realserver} was draining; remaining: ${remaining}`;
  return { why, hints: [] };
}

/**
 * Removes the drains that `lvsctl maintain` created, and restores what they replaced.
 * @param views - the directors on which to do so
 * @returns a note for each realserver that remains drained by another user or command
 */
export async function undrainAfterMaintenance(
  { connections, time }: Pick<DirectorWait, 'connections' | 'time'>,
  views: readonly ReadDirector[],
  targets: readonly DrainTarget[],
): Promise<string[]> {
  const states = views.map(({ state }) => state);
  const agents = new Map([...connections.agents()].filter(([name]) => views.some(({ director }) => director === name)));
  const releases = targets.map((target) => planDrainRelease(states, { ...target, isWhole: true }, MAINTENANCE_CLAIM));
  const [failure] = (await releaseDrains(releases, agents, time)).failures;
  if (failure !== undefined) throw new FatalHostError(failure);
  return releases.flatMap(({ target, remaining }) =>
    remaining === null ? [] : `${target.realserver} stays drained because ${remaining.owner} also drained it`,
  );
}
