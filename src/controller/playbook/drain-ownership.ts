/** A playbook knows its drains by their reason, and leaves those of others as they are. Pure. */

import type { AgentState } from '../../model/status/agent-state.ts';
import { findActiveDrain } from '../../model/status/drain.ts';
import type { DrainTarget } from '../cluster/drain/drain-plan.ts';

/**
 * Without the services in which it is out for good by another reason: a drain in all services could only be taken back together
 * with those.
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
  /** What the directors are told. null: all; empty: nothing; null among them: the drain in every service alone. */
  readonly services: readonly (string | null)[] | null;
  /** It is drained in every service, and only some are meant. */
  readonly isRefused: boolean;
  /** Who keeps it out all the same, and why; null: nobody. */
  readonly stillDrainedMessage: string | null;
}

/** @param reason null: whatever it was drained for */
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
      other === undefined ? null : `stays drained by ${other.owner}: ${other.reason ?? 'no reason given'}`,
  };
}
