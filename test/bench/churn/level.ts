/** Decides whether a series of measurements has stopped growing. */

/** A collection or the rotation of a file moves the peaks by a few percent. */
const TOLERANCE = 1.05;

/** Returns the highest value in each third of the series. */
export function findPeaks(values: readonly number[]): number[] {
  const third = values.length / 3;
  return [0, 1, 2].map((part) => Math.max(...values.slice(part * third, (part + 1) * third)));
}

/** The first third is the warm-up, in which caches and logs fill. */
export function levelsOff(values: readonly number[]): boolean {
  const [, middle = 0, last = 0] = findPeaks(values);
  return values.length >= 3 && last <= middle * TOLERANCE;
}
