/** rr and wrr: round robin (net/netfilter/ipvs/ip_vs_rr.c, ip_vs_wrr.c). */
import { type Algorithm, isAvailable, type Server } from './scheduler.ts';

/** rr: the next available server in the list. Its memory is the index of the last selected server. */
export const rr: Algorithm<number> = {
  initialMemory: -1,
  choose(last, servers) {
    for (let step = 1; step <= servers.length; step += 1) {
      const index = (last + step) % servers.length;
      const server = servers[index];
      if (server !== undefined && isAvailable(server)) return { chosen: index, memory: index };
    }
    return { chosen: undefined, memory: last };
  },
};

interface WrrMark {
  /** The index of the last selected server, or -1 at the start of a pass. */
  readonly last: number;
  /** The minimum weight for the current pass, or 0 before the first pass. */
  readonly level: number;
}

/**
 * wrr: each pass over the list selects the servers whose weight is at least the current level. The level falls from the
 * highest weight to 1, in steps of the greatest common divisor of all weights, and then restarts.
 */
export const wrr: Algorithm<WrrMark> = {
  initialMemory: { last: -1, level: 0 },
  choose(mark, servers) {
    const weights = servers.map(({ weight }) => weight);
    const step = Math.max(1, weights.reduce(gcd, 0));
    const top = Math.max(...weights) - (step - 1);
    let { last, level } = { ...mark, level: mark.level || top };
    // Search the rest of the current pass, one pass at each other level, and the start of the current pass.
    for (let passes = 0; passes <= top / step + 1; passes += 1) {
      const found = servers.findIndex((server, index) => index > last && isEligible(server, level));
      if (found >= 0) return { chosen: found, memory: { last: found, level } };
      last = -1;
      level = level - step <= 0 ? top : level - step;
    }
    return { chosen: undefined, memory: { last, level } };
  },
};

function isEligible({ weight, isOverloaded }: Server, level: number): boolean {
  return weight >= level && weight > 0 && !isOverloaded;
}

function gcd(a: number, b: number): number {
  return b === 0 ? a : gcd(b, a % b);
}
