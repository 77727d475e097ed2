/** Suggests the closest known name for a misspelled one ("did you mean"). */

/**
 * Returns the edit distance between two strings. Swapping two adjacent characters counts as one edit (optimal string
 * alignment), as is usual for typing errors.
 */
export function editDistance(left: string, right: string): number {
  let before: number[] = [];
  let previous = Array.from({ length: right.length + 1 }, (_, index) => index);
  for (let i = 1; i <= left.length; i++) {
    const current = [i];
    for (let j = 1; j <= right.length; j++) {
      const cost = left[i - 1] === right[j - 1] ? 0 : 1;
      const swapped = i > 1 && j > 1 && left[i - 1] === right[j - 2] && left[i - 2] === right[j - 1];
      current[j] = Math.min(
        (previous[j] ?? 0) + 1,
        (current[j - 1] ?? 0) + 1,
        (previous[j - 1] ?? 0) + cost,
        swapped ? (before[j - 2] ?? 0) + 1 : Number.POSITIVE_INFINITY,
      );
    }
    before = previous;
    previous = current;
  }
  return previous[right.length] ?? 0;
}

/**
 * The maximum length of a name for which a suggestion is searched. The limit exists because the cost of comparing two
 * names grows with the product of their lengths.
 */
const MAX_NAME_LENGTH = 64;

/**
 * Returns the known name that is closest to the input, or null if none is close enough. The maximum edit distance is 1
 * for an input of up to three characters. For a longer input it is a third of the length, but at least 2.
 */
export function suggestName(input: string, known: Iterable<string>): string | null {
  if (input.length > MAX_NAME_LENGTH) return null;
  const normalize = (text: string): string => text.toLowerCase().replaceAll(/[-_]/g, '');
  let best: string | null = null;
  let bestDistance = input.length < 4 ? 2 : Math.max(2, Math.floor(input.length / 3)) + 1;
  for (const name of known) {
    if (name === input || name.length > MAX_NAME_LENGTH) continue;
    const distance = normalize(name) === normalize(input) ? 0 : editDistance(input.toLowerCase(), name.toLowerCase());
    if (distance < bestDistance) [best, bestDistance] = [name, distance];
  }
  return best;
}
