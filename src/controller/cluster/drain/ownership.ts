/**
 * What a maintenance run says when it drains: by it the next run, `status` and `undrain` know what one that died has left
 * drained. Two runs never work at the same time, since each holds the cluster's lock. Pure.
 */
import type { AgentState, OverrideState } from '../../../model/status/agent-state.ts';

const MAINTENANCE_REASON_PREFIX = 'lvsctl maintain: ';
/** The agents take 200. */
const MAX_REASON_LENGTH = 200;

export function formatMaintenanceReason(what: string): string {
  const [line = ''] = what.trim().split('\n');
  const reason = `${MAINTENANCE_REASON_PREFIX}${line}`;
  return reason.length > MAX_REASON_LENGTH ? `${reason.slice(0, MAX_REASON_LENGTH - 1)}…` : reason;
}

function isMaintenanceDrain({ reason, weight }: OverrideState): boolean {
  return weight === 0 && (reason?.startsWith(MAINTENANCE_REASON_PREFIX) ?? false);
}

export interface DrainOwnership {
  /** null: all services; else their names. Empty: none. */
  readonly ours: readonly string[] | null;
  /** What somebody else has drained it for. */
  readonly others: readonly OverrideState[];
}

/** What holds for one realserver, of all that any director knows. */
export function getDrainOwnership(states: readonly AgentState[], realserver: string): DrainOwnership {
  const known = states.flatMap(({ overrides }) => overrides.filter((override) => override.realserver === realserver));
  const services = known.filter(isMaintenanceDrain).map(({ service }) => service);
  const ours = services.includes(null) ? null : [...new Set(services.filter((service) => service !== null))];
  return { ours, others: known.filter((candidate) => !isMaintenanceDrain(candidate)) };
}

/** Realservers that a maintenance has drained, and what it says; each once. */
export function findMaintenanceDrains(states: readonly AgentState[]): OverrideState[] {
  const marked = states.flatMap(({ overrides }) => overrides.filter(isMaintenanceDrain));
  return [...new Map(marked.map((item) => [item.realserver, item])).values()];
}
