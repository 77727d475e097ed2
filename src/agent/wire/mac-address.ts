/** Formats MAC addresses in lower case with colons, like ip(8). */

/**
 * Formats a MAC address, such as `02:00:00:00:00:01`.
 * @param bytes - the 6 bytes of the address
 */
export function formatMac(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(':');
}
