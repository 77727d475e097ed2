/**
 * Converts the weight of a script between keepalived.conf and the topology, in either direction. keepalived's `reverse`
 * negates the priority change. lvsctl's `reverse` swaps up and down instead, so it needs the negated weight.
 */
export function convertScriptWeight(weight: number, isReversed: boolean): number {
  return isReversed && weight !== 0 ? -weight : weight;
}

/** A larger weight has the same effect, because a priority is between 1 and 254. */
export const TRACKER_WEIGHTS = [-253, 253] as const;
