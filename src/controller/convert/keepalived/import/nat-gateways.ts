/**
 * Guesses which VIP each NAT realserver uses as its gateway, because keepalived.conf does not contain the gateways of
 * realservers.
 */

import { type Address, commonPrefixLength, getFamily, isLinkLocal } from '../../../../model/address.ts';
import type { ImportedDirector, VirtualRouter } from './merge-directors.ts';

/**
 * The minimum number of leading bits that a gateway address must have in common with the realserver's address. A
 * shorter common prefix would imply an unusually large subnet.
 */
const MIN_COMMON_PREFIX = { 4: 16, 6: 48 } as const;

/**
 * Maps each NAT realserver to the VIP that has the longest prefix in common with the realserver's address. Only VIPs
 * that no service listens on are considered.
 */
export function guessNatGateways(
  directors: readonly ImportedDirector[],
  routers: readonly VirtualRouter[],
): ReadonlyMap<Address, Address> {
  const services = directors.flatMap(({ keepalived }) => keepalived.services);
  const serviceAddresses = services
    .flatMap(({ listen }) => listen)
    .map((text) => /^\[?([^\]]*?)\]?:\d+/.exec(text)?.[1]);
  const vips = routers
    .flatMap(({ sides }) => sides.flatMap(({ instance }) => instance.vips))
    .filter((vip) => !isLinkLocal(vip) && !serviceAddresses.includes(vip));
  const nat = services.filter(({ parts }) =>
    parts.some(({ key, draft }) => key === 'mode' && draft.kind === 'value' && draft.value === 'nat'),
  );
  const found = new Map<Address, Address>();
  for (const { address } of nat.flatMap(({ destinations }) => destinations)) {
    const nearest = vips
      .filter((vip) => commonPrefixLength(vip, address) >= MIN_COMMON_PREFIX[getFamily(address)])
      .sort((a, b) => commonPrefixLength(b, address) - commonPrefixLength(a, address))[0];
    if (nearest !== undefined) found.set(address, nearest);
  }
  return found;
}
