/**
 * Identifies the drains that `lvsctl maintain` created, by a prefix in their reason text. The next maintenance run,
 * `lvsctl status` and `lvsctl undrain` use this prefix to recognise drains left by a killed run. A new maintenance run
 * never finds the drains of another active run, because each run holds the cluster lock. Does no I/O.
 */
import type { AgentState, OverrideState } from '../../../model/status/agent-state.ts';

const MAINTENANCE_REASON_PREFIX = 'lvsctl maintain: ';
/** The maximum length of a drain's reason text that agents accept. */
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
  /**
   * The services in which `lvsctl maintain` has drained the realserver. null means all services, and an empty list
   * means none.
   */
  readonly ours: readonly string[] | null;
  /** The realserver's weight overrides that `lvsctl maintain` did not create. */
  readonly others: readonly OverrideState[];
}

/** Splits a realserver's weight overrides on all directors into those that `lvsctl maintain` created and all others. */
export function getDrainOwnership(states: readonly AgentState[], realserver: string): DrainOwnership {
  const known = states.flatMap(({ overrides }) => overrides.filter((override) => override.realserver === realserver));
  const services = known.filter(isMaintenanceDrain).map(({ service }) => service);
  const ours = services.includes(null) ? null : [...new Set(services.filter((service) => service !== null))];
  return { ours, others: known.filter((candidate) => !isMaintenanceDrain(candidate)) };
}

/** Returns the drains that `lvsctl maintain` created, at most one for each realserver. */
export function findMaintenanceDrains(states: readonly AgentState[]): OverrideState[] {
  const marked = states.flatMap(({ overrides }) => overrides.filter(isMaintenanceDrain));
  return [...new Map(marked.map((item) => [item.realserver, item])).values()];
}
