/**
 * Waking costs more than a probe does, so one that is nearly due goes along with those that are. From then on they are due
 * together, each at its pace. Pure.
 */

import type { Standing } from './check-state.ts';
import type { ProbeSpec } from './probe-plan.ts';

/** How far ahead it is looked, and up to how many: more would be a burst for whoever is asked. */
export const COMPANY = { aheadMs: 50, size: 32 } as const;
/** Of its interval, what a probe may be early. */
const EARLY_SHARE = 1 / 20;

/** Not one whose verdict is in question: its pauses are promised. Nor a program or a handshake, which would hold up the others. */
export function goesAlong({ check, timing }: ProbeSpec, { against, nextMs }: Standing, nowMs: number): boolean {
  if (against > 0 || check.kind === 'script' || check.kind === 'https') return false;
  return nextMs - nowMs <= timing.intervalMs * EARLY_SHARE;
}
