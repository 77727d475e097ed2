/** Compares versions part by part. Numbers compare numerically and sort after words, so 1.0rc1 is older than 1.0. */
export function compareVersions(left: string, right: string): number {
  const splitVersion = (version: string): readonly string[] => version.replace(/^v/, '').match(/\d+|[a-z]+/gi) ?? [];
  const [a, b] = [splitVersion(left), splitVersion(right)];
  for (let at = 0; at < Math.max(a.length, b.length); at += 1) {
    const order = comparePart(a[at], b[at]);
    if (order !== 0) return order;
  }
  return 0;
}

function comparePart(a: string | undefined, b: string | undefined): number {
  const [left, right] = [Number(a ?? 0), Number(b ?? 0)];
  if (!Number.isNaN(left) && !Number.isNaN(right)) return left - right;
  if (Number.isNaN(left) !== Number.isNaN(right)) return Number.isNaN(left) ? -1 : 1;
  return (a ?? '') < (b ?? '') ? -1 : (a ?? '') > (b ?? '') ? 1 : 0;
}
