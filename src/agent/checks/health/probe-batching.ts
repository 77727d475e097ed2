/**
 * Decides which probes run together in a batch. Waking the process costs more CPU than a probe, so a probe that is
 * almost due runs together with the probes that are due. These probes then stay synchronised, although each keeps its
 * own interval. Does no I/O.
 */

import { isExpensive } from '../../../model/config/health-check.ts';
import type { CheckState } from './check-state.ts';
import type { ProbeSpec } from './probes-from-config.ts';

/**
 * Limits for running health probes in batches. A probe that is due within `aheadMs` may join a batch early, until the
 * batch has `size` probes. Larger batches would reach the realservers as bursts.
 */
export const COALESCING = { aheadMs: 50, size: 32 } as const;
/** The fraction of its interval by which a probe may run early. */
const MAX_EARLY_SHARE = 1 / 20;

/**
 * Whether a probe may run early, in a batch with other probes. It may not while its check is confirming a status
 * change, because the configured delay between those probes must be kept. Script and TLS probes never run early,
 * because they are slow to start and would delay the batch.
 */
export function canCoalesce(
  { check, timing }: ProbeSpec,
  { contraryResults, nextMs }: CheckState,
  nowMs: number,
): boolean {
  if (contraryResults > 0 || isExpensive(check)) return false;
  return nextMs - nowMs <= timing.intervalMs * MAX_EARLY_SHARE;
}
