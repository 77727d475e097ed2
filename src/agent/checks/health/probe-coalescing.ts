/**
 * Probe coalescing. A wake-up costs more than a probe, so a probe that is almost due runs together with those that are
 * due. After that they stay aligned, each at its own interval. Pure.
 */

import { CHECK_KINDS } from '../../../model/config/check-kinds.ts';
import type { CheckState } from './check-state.ts';
import type { ProbeSpec } from './probe-plan.ts';

/** How far to look ahead, and the maximum batch size. Larger batches would hit the realservers in bursts. */
export const COALESCING = { aheadMs: 50, size: 32 } as const;
/** The fraction of its interval by which a probe may run early. */
const MAX_EARLY_SHARE = 1 / 20;

/**
 * Excludes checks that are about to change status, because their retry delays are guaranteed. Excludes scripts and TLS
 * handshakes, which would delay the batch.
 */
export function canCoalesce(
  { check, timing }: ProbeSpec,
  { contraryResults, nextMs }: CheckState,
  nowMs: number,
): boolean {
  if (contraryResults > 0 || CHECK_KINDS[check.kind].isExpensive) return false;
  return nextMs - nowMs <= timing.intervalMs * MAX_EARLY_SHARE;
}
