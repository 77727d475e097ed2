/**
 * Slow start: the weight of a realserver that has just started serving rises linearly during the time set in
 * `slow_start`. The weight depends only on the elapsed time. The weight is an integer, and the kernel is updated only
 * when that integer changes. The weight is never 0, because 0 would drain the realserver. Small weights are
 * therefore multiplied by a scale (`getWeightScale`).
 */

/**
 * Returns the current weight of a realserver during slow start.
 * @param servedMs - how long the realserver has been receiving connections
 */
export function computeRampedWeight(weight: number, servedMs: number, slowStartMs: number): number {
  if (servedMs >= slowStartMs || weight <= 1) return weight;
  return Math.max(1, Math.floor((weight * Math.max(0, servedMs)) / slowStartMs));
}

/**
 * Returns the minimum time for which a slow start must have been running, based on the weight in the kernel. A
 * restarted agent uses this time to resume the slow start. A kernel weight at or above the configured weight means that
 * the slow start is complete.
 */
export function estimateServedMs(kernelWeight: number, weight: number, slowStartMs: number): number {
  if (kernelWeight >= weight) return Number.POSITIVE_INFINITY;
  return kernelWeight <= 1 ? 0 : Math.ceil((kernelWeight * slowStartMs) / weight);
}
