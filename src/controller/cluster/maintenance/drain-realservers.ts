/** Drains and undrains realservers for maintenance. Drains that other users or commands created are not changed. */
import type { Config } from '../../../model/config/config.ts';
import { drain, type RealserverDrainResult } from '../drain/drain.ts';
import { buildDrainBodies, type DrainTarget, findPersistentServices, getDrainTimeout } from '../drain/drain-plan.ts';
import { formatMaintenanceReason, getDrainOwnership } from '../drain/maintenance-drains.ts';
import { formatRemaining } from '../drain/progress.ts';
import { undrain } from '../drain/undrain.ts';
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
    const own = targets.flatMap((target) => {
      const { others } = getDrainOwnership(states, target.realserver);
      if (others.length === 0) return target;
      const isDrainedByOthers = (service: string) =>
        others.some((candidate) => candidate.service === null || candidate.service === service);
      const services = target.services.filter((service) => !isDrainedByOthers(service));
      return services.length === 0 ? [] : { ...target, services, isWhole: false };
    });
    const { realservers, failures } = await drain({
      targets,
      directors: connections.agents(),
      owner: options.owner,
      persistent: findPersistentServices(config),
      requests: buildDrainBodies(states, own, { reason: formatMaintenanceReason(what), forMs: null }),
      waitMs: Math.max(0, deadline - time.now()),
      doing: options.doing,
      stopping: options.stopping,
      time,
    });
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
 * Removes the drains that `lvsctl maintain` created, on every director. Other drains stay.
 * @returns a note for each realserver that remains drained by another user or command
 */
export async function undrainAfterMaintenance(
  connections: DirectorConnections,
  time: PollClock,
  targets: readonly DrainTarget[],
): Promise<string[]> {
  const states = await fetchAllStates(connections, time);
  const notes: string[] = [];
  for (const target of targets) {
    const { ours, others } = getDrainOwnership(states, target.realserver);
    if (others.length > 0) notes.push(`${target.realserver} stays drained because ${others[0]?.owner} also drained it`);
    if (ours !== null && ours.length === 0) continue;
    const { failures } = await undrain({ targets: [target], services: ours, directors: connections.agents(), time });
    const [failure] = failures;
    if (failure !== undefined) throw new FatalHostError(failure);
  }
  return notes;
}
