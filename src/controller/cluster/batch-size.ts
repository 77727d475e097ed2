/**
 * The number of hosts per batch, for `maintain --serial` and a play's `serial`: `2`, `25%`, or a list such as `1,2,50%`
 * whose last entry repeats. Does no I/O.
 */

export type BatchSize = { readonly count: number } | { readonly percent: number };

/** Returns null if the text is invalid. */
export function parseSerial(written: string): readonly BatchSize[] | null {
  const sizes = written.split(',').map((item) => parseBatchSize(item));
  return sizes.every((size) => size !== null) ? sizes : null;
}

/** Returns null if the text is invalid. */
export function parseBatchSize(text: string): BatchSize | null {
  const [, digits = '', percent] = /^(\d{1,7})(%?)$/.exec(text.trim()) ?? [];
  const number = Number(digits);
  if (digits === '' || number === 0 || (percent === '%' && number > 100)) return null;
  return percent === '%' ? { percent: number } : { count: number };
}

/** Returns the size of batch `index` (from 0) for `total` hosts. A percentage is rounded down, but to at least 1. */
export function getBatchSize(sizes: readonly BatchSize[], index: number, total: number): number {
  const size = sizes[Math.min(index, sizes.length - 1)] ?? { count: 1 };
  return 'count' in size ? size.count : Math.max(1, Math.floor((total * size.percent) / 100));
}
