/** Seeded random choices, from the generator of Park and Miller. */
export function createRandom(seed) {
  let state = Math.abs(seed);
  const next = () => {
    state = (state * 48_271 + 1) % 2_147_483_647;
    return state / 2_147_483_647;
  };
  // The first values of a small seed are close to 0, so this uses their last digits.
  const below = (count) => Math.floor(next() * 2_147_483_647) % count;
  return {
    next,
    below,
    /** Returns undefined for an empty list. */
    pick: (items) => items[below(items.length)],
    shuffle(items) {
      const left = [...items];
      return items.map(() => left.splice(below(left.length), 1)[0]);
    },
  };
}
