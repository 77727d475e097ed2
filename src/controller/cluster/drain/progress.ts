/** What is left of a realserver that drains, as the directors tell it. Pure. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { type ConnectionCounts, countConnections, findActiveDrain } from '../../../model/status/drain.ts';
import type { DrainTarget } from './drain-plan.ts';

export interface RemainingConnections extends ConnectionCounts {
  readonly director: string;
}

/** In all of these services. */
export function isDrainedAt(state: AgentState, { realserver, services }: DrainTarget): boolean {
  return services.every((service) => findActiveDrain(state, realserver, service) !== undefined);
}

export interface DrainProgress {
  readonly isUndrained: boolean;
  readonly isEmpty: boolean;
  readonly left: readonly RemainingConnections[];
}

/**
 * Every entry counts, in whatever state: UDP has no other, and in FIN_WAIT and TIME_WAIT the client may use its port again. So
 * do a BACKUP's copies: it may be MASTER in a moment.
 */
export function getDrainProgress(
  target: DrainTarget,
  states: readonly AgentState[],
  persistent: ReadonlySet<string>,
): DrainProgress {
  const { realserver, services } = target;
  const waiting = services.filter((name) => persistent.has(name));
  let isEmpty = true;
  const left = states.map((state): RemainingConnections => {
    const { active, inactive, weight } = countConnections(state, realserver, services);
    const templates = countConnections(state, realserver, waiting).persistent;
    if (active + inactive + templates + weight > 0) isEmpty = false;
    return { director: state.director, active, inactive, persistent: templates };
  });
  return { isUndrained: states.some((state) => !isDrainedAt(state, target)), isEmpty, left };
}

/** `12 active, 30 inactive at lb1; nothing at lb2`. */
export function formatRemaining(left: readonly RemainingConnections[], unresponsive: readonly string[] = []): string {
  const parts = left.map((item) => `${formatCounts(item)} at ${item.director}`);
  return [...parts, ...unresponsive.map((director) => `${director} does not answer just now`)].join('; ');
}

function formatCounts({ active, inactive, persistent }: ConnectionCounts): string {
  const parts = [
    ...(active > 0 ? [`${active} active`] : []),
    ...(inactive > 0 ? [`${inactive} inactive`] : []),
    ...(persistent > 0 ? [`${persistent} persistent`] : []),
  ];
  return parts.length === 0 ? 'nothing' : parts.join(', ');
}
