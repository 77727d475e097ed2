/**
 * Returns the 32-bit FNV-1a hash of a name. The hash has no random seed, so the result is the same on every director
 * and after every restart.
 */
export function hashName(name: string): number {
  let value = 0x811c9dc5;
  for (const char of new TextEncoder().encode(name)) value = Math.imul(value ^ char, 0x01000193) >>> 0;
  return value;
}
