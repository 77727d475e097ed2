/**
 * Detects unexpected routers that advertise the VRID of a local instance. These are unknown routers, and known peers
 * with a different VRRP version or VIP list. This module only describes such routers. packet-validation.ts decides
 * whether they take part in the election. Does no I/O.
 */
import { type Address, isLinkLocal } from '../../../model/address.ts';
import type { Advertisement } from '../../wire/vrrp.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { DropReason } from './packet-validation.ts';

export interface UnknownRouter {
  readonly source: Address;
  /**
   * Whether the router is a director or peer from the topology. Such a router is reported because its VRRP version or
   * VIP list differs from the local one.
   */
  readonly isKnown: boolean;
  readonly version: 2 | 3;
  readonly priority: number;
  readonly addresses: readonly Address[];
}

/**
 * The drop reasons that are no evidence of another router on this link. A packet that is dropped for one of these
 * reasons has either crossed a router, or was sent by this director and returned by a network loop.
 */
const IGNORED_DROP_REASONS: readonly DropReason[] = ['ttl', 'own-source'];

/**
 * Describes the sender of an advertisement if it is an unknown router, or a known peer with a different VRRP version or
 * VIP list.
 * @param reason - why the packet was dropped, or null if it was accepted
 */
export function detectUnknownRouter(
  source: Address,
  advertisement: Advertisement,
  reason: DropReason | null,
  setup: InstanceSetup,
): UnknownRouter | undefined {
  if (reason !== null && IGNORED_DROP_REASONS.includes(reason)) return undefined;
  const { version, priority, addresses } = advertisement;
  const isKnown = reason !== 'unrelated-router' && isKnownSource(setup, source);
  const isMatching = version === setup.version && toSortedKey(addresses) === toSortedKey(setup.advertised);
  return isKnown && isMatching ? undefined : { source, isKnown, version, priority, addresses };
}

/**
 * Whether the source address may belong to a known director or peer. If some directors advertise from link-local
 * addresses, any link-local source counts as known, because this director does not know those addresses.
 */
function isKnownSource({ neighbours, unnamed }: InstanceSetup, source: Address): boolean {
  return neighbours.includes(source) || (unnamed > 0 && isLinkLocal(source));
}

function toSortedKey(addresses: readonly Address[]): string {
  return [...addresses].sort().join(' ');
}
