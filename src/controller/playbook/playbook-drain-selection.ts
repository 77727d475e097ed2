/**
 * Separates the drains that a playbook created from all other drains, so that the playbook leaves the others in place.
 * A playbook recognizes its drains by their `reason` text. Does no I/O.
 */

import type { AgentState } from '../../model/status/agent-state.ts';
import { findActiveDrain } from '../../model/status/drain.ts';
import type { DrainTarget } from '../cluster/drain/drain-plan.ts';

/**
 * Returns the drain target without the services in which the realserver already has a drain with another reason and no
 * end time. Otherwise the playbook could create a drain for all services, and removing that drain would also remove
 * those existing drains.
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
   * The services whose drains must be removed on the directors. Null removes all drains, and an empty list removes
   * none. A null entry in the list selects only the drain that covers all services.
   */
  readonly services: readonly (string | null)[] | null;
  /** True if the request is refused: it names only some services, but a single drain covers all services. */
  readonly isRefused: boolean;
  /**
   * A message about another drain that remains in place, with that drain's creator and reason. Null if there is none.
   */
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
