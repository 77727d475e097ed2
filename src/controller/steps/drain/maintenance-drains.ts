/**
 * Recognises the drains that `lvsctl maintain` created, by a prefix in their reason text. `lvsctl maintain`, `lvsctl
 * status` and `lvsctl undrain` use the prefix to find drains that a killed maintenance run left behind. The cluster
 * lock allows only one maintenance run at a time, so a new run can treat all such drains as leftovers. Does no I/O.
 */
import type { AgentState, OverrideState } from '../../../model/status/agent-state.ts';
import { type DrainClaim, isClaimed } from './work-drains.ts';

const MAINTENANCE_REASON_PREFIX = 'lvsctl maintain: ';
/** The maximum length of a drain's reason, as for `lvsctl drain --reason`. */
const MAX_REASON_LENGTH = 200;

export function formatMaintenanceReason(what: string): string {
  const [line = ''] = what.trim().split('\n');
  const reason = `${MAINTENANCE_REASON_PREFIX}${line}`;
  return reason.length > MAX_REASON_LENGTH ? `${reason.slice(0, MAX_REASON_LENGTH - 1)}…` : reason;
}

export const MAINTENANCE_CLAIM: DrainClaim = (reason) => reason.startsWith(MAINTENANCE_REASON_PREFIX);

function isMaintenanceDrain(override: OverrideState): boolean {
  return isClaimed(override, MAINTENANCE_CLAIM);
}

export interface DrainOwnership {
  /**
   * The services in which `lvsctl maintain` has drained the realserver. null means all services, and an empty list
   * means none.
   */
  readonly ours: readonly string[] | null;
  /** The realserver's manual weights that `lvsctl maintain` did not create. */
  readonly others: readonly OverrideState[];
}

/**
 * Splits a realserver's drains and manually set weights into two groups: the drains that `lvsctl maintain` created, and
 * all others. The data of all directors is combined.
 */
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
