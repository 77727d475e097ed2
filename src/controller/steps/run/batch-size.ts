/**
 * Parses and computes the number of hosts per batch, for `lvsctl maintain --serial` and the `serial` keyword of a play.
 * The value is a number (`2`), a percentage (`25%`), or a list such as `1,2,50%` whose last entry repeats. Does no I/O.
 */

export type BatchSize = { readonly count: number } | { readonly percent: number };

/** Parses a comma-separated list of batch sizes, such as `1,2,50%`. Returns null if the text is invalid. */
export function parseSerial(serialText: string): readonly BatchSize[] | null {
  const sizes = serialText.split(',').map((item) => parseBatchSize(item));
  return sizes.every((size) => size !== null) ? sizes : null;
}

/** Parses one batch size, such as `2` or `25%`. Returns null if the text is invalid. */
export function parseBatchSize(text: string): BatchSize | null {
  const [, digits = '', percent] = /^(\d{1,7})(%?)$/.exec(text.trim()) ?? [];
  const number = Number(digits);
  if (digits === '' || number === 0 || (percent === '%' && number > 100)) return null;
  return percent === '%' ? { percent: number } : { count: number };
}

/**
 * Returns the number of hosts in batch `index` (counted from 0), out of `total` hosts. A percentage is rounded down,
 * but the result is at least 1.
 */
export function getBatchSize(sizes: readonly BatchSize[], index: number, total: number): number {
  const size = sizes[Math.min(index, sizes.length - 1)] ?? { count: 1 };
  return 'count' in size ? size.count : Math.max(1, Math.floor((total * size.percent) / 100));
}
