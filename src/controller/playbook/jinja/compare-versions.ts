/**
 * Compares two version strings part by part. Numeric parts are compared as numbers. A word sorts before any number, and
 * a missing part counts as 0, so 1.0rc1 is older than 1.0.
 */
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
