/**
 * Distinguishes the realserver drains that a playbook created from those that others created, so that the playbook
 * removes only its own. The `reason` text of a drain identifies its creator. Does no I/O.
 */

import type { AgentState } from '../../model/status/agent-state.ts';
import { findActiveDrain } from '../../model/status/drain.ts';
import type { DrainTarget } from '../cluster/drain/drain-plan.ts';

/**
 * Excludes from a drain request the services in which someone else has already drained the realserver. Such a drain is
 * recognized by having a different reason text and no end time. Without this, the playbook could create a single drain
 * for all services. Undoing that drain later would also undo the other person's drains.
 */
export function excludeForeignDrains(
  states: readonly AgentState[],
  target: DrainTarget,
  reason: string,
): DrainTarget[] {
  const hasForeignDrain = (service: string): boolean =>
    states.every((state) => {
      const found = findActiveDrain(state, target.realserver, service);
      return found !== undefined && found.reason !== reason && found.until === null;
    });
  const services = target.services.filter((service) => !hasForeignDrain(service));
  if (services.length === target.services.length) return [target];
  return services.length === 0 ? [] : [{ ...target, services, isWhole: false }];
}

export interface UndrainDecision {
  readonly target: DrainTarget;
  /**
   * The services in which to undrain the realserver. Null means every drain of the realserver, and an empty list means
   * none. A null item in the list stands for a drain that was created without naming a service.
   */
  readonly services: readonly (string | null)[] | null;
  /**
   * True if the request to undrain is refused. This happens if the request names only some services, but the realserver
   * has a single drain that covers all services.
   */
  readonly isRefused: boolean;
  /**
   * A message that the realserver stays drained because of another drain. The message names the creator and the reason
   * of that drain. Null if no other drain remains.
   */
  readonly stillDrainedMessage: string | null;
}

/**
 * Decides which drains of a realserver the `undrain` module removes.
 * @param reason if set, only drains with this reason text are removed; null matches any reason
 */
export function decideUndrain(
  states: readonly AgentState[],
  target: DrainTarget,
  reason: string | null,
): UndrainDecision {
  const overrides = states
    .flatMap(({ overrides }) => overrides)
    .filter(({ realserver }) => realserver === target.realserver)
    .filter(({ service }) => target.isWhole || service === null || target.services.includes(service));
  const own = overrides.filter((candidate) => reason === null || candidate.reason === reason);
  if (own.some(({ service }) => service === null) && (!target.isWhole || own.length === overrides.length))
    return { target, services: target.isWhole ? null : [], isRefused: !target.isWhole, stillDrainedMessage: null };
  const other = overrides.find((candidate) => candidate.weight === 0 && !own.includes(candidate));
  return {
    target,
    services: [...new Set(own.map(({ service }) => service))],
    isRefused: false,
    stillDrainedMessage:
      other === undefined ? null : `still drained by ${other.owner}: ${other.reason ?? 'no reason given'}`,
  };
}
