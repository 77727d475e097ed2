/** Serializes JSON deterministically, so that two configurations can be compared as text or by hash. */

/**
 * Serializes a value as JSON with sorted keys (by UTF-16 code unit) and without whitespace. Like JSON.stringify, it
 * omits fields that are `undefined`. The value must be a plain JSON value.
 */
export function toCanonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map((item) => toCanonicalJson(item ?? null)).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null';
  const entries = Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .sort(([left], [right]) => (left < right ? -1 : 1));
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${toCanonicalJson(item)}`).join(',')}}`;
}
