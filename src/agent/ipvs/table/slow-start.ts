/**
 * Slow start: the weight of a realserver that has just started serving rises linearly over the `slow_start` time. The
 * weight is an integer, so the kernel is updated only when it changes, and it depends only on the elapsed time. It
 * never drops to 0, which would be a drain, so a weight of 1 is not ramped.
 */

/** @param servedMs - how long the realserver has been receiving connections */
export function computeRampedWeight(weight: number, servedMs: number, slowStartMs: number): number {
  if (servedMs >= slowStartMs || weight <= 1) return weight;
  return Math.max(1, Math.floor((weight * Math.max(0, servedMs)) / slowStartMs));
}

/**
 * Estimates the minimum slow-start progress from the weight in the kernel, so that a restarted agent can resume the
 * ramp. A weight at or above the configured one means that slow start is complete.
 */
export function estimateServedMs(kernelWeight: number, weight: number, slowStartMs: number): number {
  if (kernelWeight >= weight) return Number.POSITIVE_INFINITY;
  return kernelWeight <= 1 ? 0 : Math.ceil((kernelWeight * slowStartMs) / weight);
}
