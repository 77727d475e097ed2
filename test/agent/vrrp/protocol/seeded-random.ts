/** A seeded random number generator, for tests where fast-check would be too slow. */

/** @returns a function that returns integers from 0 to `below` − 1 (32-bit xorshift) */
export function seededRandom(seed: number): (below: number) => number {
  let state = (seed ^ 0x9e3779b9) | 0 || 1;
  return (below) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
}

export type Random = ReturnType<typeof seededRandom>;

export function pick<Value>(random: Random, values: readonly Value[]): Value {
  return values[random(values.length)] as Value;
}
