/**
 * Parses a line of `ip -o monitor address`. Returns true if `address` was added and false if it was removed. Returns
 * undefined for other addresses, and for lo and tunl0, where the VIP does not answer ARP.
 */
export function parseAddressChange(line: string, address: string): boolean | undefined {
  const [, deleted, device, found] = /^(Deleted )?\d+: (\S+)\s+inet6? ([^/\s]+)/.exec(line) ?? [];
  if (found !== address || device === 'lo' || device === 'tunl0') return undefined;
  return deleted === undefined;
}
