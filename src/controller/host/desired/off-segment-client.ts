/** Chooses the address that stands for a client on another network when lvsctl asks a kernel for a route. */
import { type Address, commonPrefixLength, getFamily } from '../../../model/address.ts';

/** Addresses for documentation (RFC 5737, RFC 3849), which follow the default route on a real host. */
const CANDIDATES = {
  4: ['198.51.100.7', '203.0.113.7', '192.0.2.7'],
  6: ['2001:db8:ffff::7', '2001:db8:7fff::7', '2001:db8:3fff::7'],
} as const;
/** The usual prefix length of a network. */
const NETWORK_BITS = { 4: 24, 6: 48 } as const;

/**
 * Returns a documentation address that is outside the networks of `vip` and `nearby`, if there is one.
 * @param nearby - other addresses of the cluster. They matter because test clusters use documentation addresses too.
 */
export function chooseOffSegmentClient(vip: Address, nearby: readonly Address[]): Address {
  const family = getFamily(vip);
  const isFar = (candidate: string): boolean =>
    [vip, ...nearby].every((address) => commonPrefixLength(candidate as Address, address) < NETWORK_BITS[family]);
  return (CANDIDATES[family].find(isFar) ?? CANDIDATES[family][0]) as Address;
}
