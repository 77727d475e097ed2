/** Returns the 32-bit FNV-1a hash of a name. A name gives the same number on every director and in every run. */
export function hashName(name: string): number {
  let value = 0x811c9dc5;
  for (const char of new TextEncoder().encode(name)) value = Math.imul(value ^ char, 0x01000193) >>> 0;
  return value;
}
