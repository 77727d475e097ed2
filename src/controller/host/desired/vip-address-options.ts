/** Address options that stop a realserver from using a VIP as the source of its own traffic. */
import { type Address, getFamily } from '../../../model/address.ts';

/**
 * Returns options for `ip addr add`. An IPv4 address with host scope is never chosen as the source of outgoing traffic.
 * IPv6 has no such scope, but a deprecated address (preferred lifetime 0) is chosen only as a last resort (RFC 6724
 * section 5, rule 3). Duplicate address detection (RFC 4862 section 5.4) is disabled because the director has the same
 * address.
 */
export function getVipAddressOptions(address: Address): readonly string[] {
  return getFamily(address) === 4 ? ['scope', 'host'] : ['preferred_lft', '0', 'nodad'];
}
