/** How many hosts are out at once: `2`, `25%`, or a ramp such as `1,2,50%`, whose last step holds for the rest. Pure. */

export type BatchSize = { readonly count: number } | { readonly percent: number };

/** null: it is none. */
export function parseSerial(written: string): readonly BatchSize[] | null {
  const sizes = written.split(',').map((item) => parseBatchSize(item.trim()));
  return sizes.every((size) => size !== null) ? sizes : null;
}

function parseBatchSize(text: string): BatchSize | null {
  const [, digits = '', percent] = /^(\d{1,6})(%?)$/.exec(text) ?? [];
  const number = Number(digits);
  if (digits === '' || number === 0 || (percent === '%' && number > 100)) return null;
  return percent === '%' ? { percent: number } : { count: number };
}

/** Of the batch `index` (from 0) of `total` hosts; a share is rounded down, and never to nothing. */
export function getBatchSize(sizes: readonly BatchSize[], index: number, total: number): number {
  const size = sizes[Math.min(index, sizes.length - 1)] ?? { count: 1 };
  return 'count' in size ? size.count : Math.max(1, Math.floor((total * size.percent) / 100));
}
