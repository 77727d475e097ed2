/** A playbook identifies its own drains by their reason and leaves other drains in place. Does no I/O. */

import type { AgentState } from '../../model/status/agent-state.ts';
import { findActiveDrain } from '../../model/status/drain.ts';
import type { DrainTarget } from '../cluster/drain/drain-plan.ts';

/**
 * Removes the services in which the realserver is already drained indefinitely for another reason. A drain that covered
 * all services could only be removed together with those other drains.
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
   * The drains to remove on the directors. Null means all and an empty list means none. A null entry means only the
   * drain that covers all services.
   */
  readonly services: readonly (string | null)[] | null;
  /** True if one drain covers all services but only some services were requested. */
  readonly isRefused: boolean;
  /** Names the owner and reason of another drain that remains in place. Null if there is none. */
  readonly stillDrainedMessage: string | null;
}

/** @param reason remove only drains with this reason; null matches any reason */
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
