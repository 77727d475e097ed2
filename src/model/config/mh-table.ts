/** A model of how the mh scheduler shares its table among the destinations (net/netfilter/ipvs/ip_vs_mh.c). */

/** The table size with the default CONFIG_IP_VS_MH_TAB_INDEX of 12, and the bits of a weight that it then uses. */
export const MH_TABLE_SLOTS = 4_093;
const WEIGHT_BITS = 6;

/**
 * Counts the destinations that get no slot, and so no traffic. The destinations take their slots in turns, each as many
 * in a row as its reduced weight, so the table can be full before the last one has had a turn.
 * @param weights - in the order in which the destinations are added; the newest has the first turn
 */
export function countStarvedDestinations(weights: readonly number[]): number {
  const used = weights.filter((weight) => weight > 0).toReversed();
  const divisor = used.reduce(findCommonDivisor, 0);
  const largest = used.reduce((most, weight) => Math.max(most, weight), 0) / divisor;
  const shift = Math.max(0, 32 - Math.clz32(largest) - WEIGHT_BITS);
  let taken = 0;
  for (const [index, weight] of used.entries()) {
    if (taken >= MH_TABLE_SLOTS) return used.length - index;
    taken += Math.max(1, (weight / divisor) >> shift);
  }
  return 0;
}

function findCommonDivisor(left: number, right: number): number {
  return right === 0 ? left : findCommonDivisor(right, left % right);
}
