/** Serializes JSON deterministically, so that two configurations can be compared as text or by hash. */

/**
 * Serializes a value as JSON with sorted keys (by UTF-16 code unit) and without whitespace. Like JSON.stringify, it
 * omits fields that are `undefined`. The value must be a plain JSON value.
 * @param known - the texts of parts that are already serialized
 */
export function toCanonicalJson(value: unknown, known?: ReadonlyMap<unknown, string>): string {
  const text = known?.get(value);
  if (text !== undefined) return text;
  if (Array.isArray(value)) return `[${value.map((item) => toCanonicalJson(item ?? null, known)).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null';
  const entries = Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .sort(([left], [right]) => (left < right ? -1 : 1));
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${toCanonicalJson(item, known)}`).join(',')}}`;
}
