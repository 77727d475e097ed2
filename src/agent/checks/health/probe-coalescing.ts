/**
 * Waking costs more than a probe does, so one that is nearly due goes along with those that are. From then on they are due
 * together, each at its pace. Pure.
 */

import type { CheckState } from './check-state.ts';
import type { ProbeSpec } from './probe-plan.ts';

/** How far ahead it is looked, and up to how many: more would be a burst for whoever is asked. */
export const COALESCING = { aheadMs: 50, size: 32 } as const;
/** Of its interval, what a probe may be early. */
const MAX_EARLY_SHARE = 1 / 20;

/** Not one whose verdict is in question: its pauses are promised. Nor a program or a handshake, which would hold up the others. */
export function canCoalesce(
  { check, timing }: ProbeSpec,
  { contraryResults, nextMs }: CheckState,
  nowMs: number,
): boolean {
  if (contraryResults > 0 || check.kind === 'script' || check.kind === 'https') return false;
  return nextMs - nowMs <= timing.intervalMs * MAX_EARLY_SHARE;
}
