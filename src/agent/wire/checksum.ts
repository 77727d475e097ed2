/** The Internet checksum (RFC 1071), which VRRP, ICMP and IPv4 headers use. */

/**
 * Returns the one's complement of the one's complement sum of all 16-bit words in the concatenated parts. An odd last
 * byte is padded with zero, and all parts but the last must have an even length. The result is 0 for data that includes
 * a correct checksum.
 */
export function internetChecksum(...parts: readonly Uint8Array[]): number {
  let sum = 0;
  for (const part of parts) {
    for (let index = 0; index < part.length; index += 2) sum += ((part[index] ?? 0) << 8) | (part[index + 1] ?? 0);
  }
  while (sum > 0xffff) sum = (sum & 0xffff) + Math.floor(sum / 0x10000);
  return ~sum & 0xffff;
}
