/** Drains and undrains realservers for maintenance. drain/work-drains.ts decides what happens to other overrides. */
import type { Config } from '../../../model/config/config.ts';
import { drain, type RealserverDrainResult } from '../drain/drain.ts';
import { type DrainTarget, getDrainTimeout } from '../drain/drain-plan.ts';
import { formatMaintenanceReason, MAINTENANCE_CLAIM } from '../drain/maintenance-drains.ts';
import { formatRemaining } from '../drain/progress.ts';
import { releaseDrains } from '../drain/undrain.ts';
import { planDrainRelease, planWorkDrains } from '../drain/work-drains.ts';
import { FatalHostError } from '../host-failure.ts';
import type { PollClock } from '../poll-clock.ts';
import { type DirectorConnections, fetchAllStates } from './director-connections.ts';

export interface MaintenanceDrainOptions {
  readonly config: Config;
  readonly connections: DirectorConnections;
  readonly owner: string;
  /** A description of the maintenance work. This text becomes part of the reason that is stored with the drain. */
  readonly what: string;
  /** How long to wait for connections to end. If null, the `drain.timeout` of the services is used. */
  readonly timeoutMs: number | null;
  readonly doing: (host: string, what: string) => void;
  readonly warn: (message: string) => void;
  readonly stopping: () => boolean;
  readonly time: PollClock;
}

/**
 * Drains the realservers and waits for their connections to end.
 * @returns null once no connections remain, otherwise the reason why the drain did not complete
 */
export async function drainForMaintenance(
  options: MaintenanceDrainOptions,
  targets: readonly DrainTarget[],
): Promise<string | null> {
  const { config, connections, time, what } = options;
  if (targets.length === 0) return null;
  const waitMs = options.timeoutMs ?? getDrainTimeout(config, targets);
  const deadline = time.now() + waitMs;
  for (;;) {
    const states = await fetchAllStates(connections, time);
    const { realservers, failures, warnings } = await drain({
      targets,
      directors: connections.agents(),
      owner: options.owner,
      config,
      requests: planWorkDrains(states, targets, formatMaintenanceReason(what), MAINTENANCE_CLAIM),
      waitMs: Math.max(0, deadline - time.now()),
      doing: options.doing,
      stopping: options.stopping,
      time,
    });
    for (const warning of warnings) options.warn(warning);
    const notEmpty = realservers.find(({ outcome }) => outcome !== 'empty');
    // A director that failed during the drain may still be sending traffic to the realservers, so retry until all
    // directors respond.
    if (notEmpty === undefined && failures.length === 0) return null;
    if (notEmpty !== undefined && notEmpty.outcome !== 'unknown') return describeIncompleteDrain(notEmpty, waitMs);
    if (time.now() > deadline) return failures[0]?.message ?? 'no director is responding';
  }
}

function describeIncompleteDrain({ realserver, outcome, left }: RealserverDrainResult, waitMs: number): string {
  if (outcome === 'timeout')
    return `${realserver} still has connections after ${Math.round(waitMs / 1000)} s: ${formatRemaining(left)}`;
  if (outcome === 'ended')
    return `cannot continue: ${realserver} is no longer drained; see \`lvsctl events --realserver ${realserver}\``;
  return `interrupted while ${realserver} was draining: ${formatRemaining(left)}`;
}

/**
 * Removes the drains that `lvsctl maintain` created, on every director, and restores what they replaced.
 * @returns a note for each realserver that remains drained by another user or command
 */
export async function undrainAfterMaintenance(
  connections: DirectorConnections,
  time: PollClock,
  targets: readonly DrainTarget[],
): Promise<string[]> {
  const states = await fetchAllStates(connections, time);
  const releases = targets.map((target) => planDrainRelease(states, { ...target, isWhole: true }, MAINTENANCE_CLAIM));
  const [failure] = (await releaseDrains(releases, connections.agents(), time)).failures;
  if (failure !== undefined) throw new FatalHostError(failure);
  return releases.flatMap(({ target, remaining }) =>
    remaining === null ? [] : `${target.realserver} stays drained because ${remaining.owner} also drained it`,
  );
}
