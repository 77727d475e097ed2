/**
 * Detects unexpected routers that advertise our VRID: unknown routers, and known peers with a different version or VIP
 * list. They are reported, but no action is taken, because any host on the link can send such a packet (RFC 9568
 * section 9). Does no I/O.
 */
import { type Address, isLinkLocal } from '../../../model/address.ts';
import type { Advertisement } from '../../wire/vrrp.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { DropReason } from './packet-validation.ts';

export interface UnknownRouter {
  readonly source: Address;
  /** True for a director or peer of the topology that runs with different settings. */
  readonly isKnown: boolean;
  readonly version: 2 | 3;
  readonly priority: number;
  readonly addresses: readonly Address[];
}

/**
 * Packets that are dropped for these reasons are no evidence of another router on this link. They have either crossed a
 * router, or are our own packets returned by a network loop.
 */
const IGNORED_DROP_REASONS: readonly DropReason[] = ['ttl', 'own-source'];

/** @param reason - why the packet was dropped, or null if it was accepted */
export function detectUnknownRouter(
  source: Address,
  advertisement: Advertisement,
  reason: DropReason | null,
  setup: InstanceSetup,
): UnknownRouter | undefined {
  if (reason !== null && IGNORED_DROP_REASONS.includes(reason)) return undefined;
  const { version, priority, addresses } = advertisement;
  const isKnown = isKnownSource(setup, source);
  const isMatching = version === setup.version && toSortedKey(addresses) === toSortedKey(setup.advertised);
  return isKnown && isMatching ? undefined : { source, isKnown, version, priority, addresses };
}

/**
 * The link-local source addresses of other directors are unknown here, so any link-local address may be one of them.
 */
function isKnownSource({ neighbours, unnamed }: InstanceSetup, source: Address): boolean {
  return neighbours.includes(source) || (unnamed > 0 && isLinkLocal(source));
}

function toSortedKey(addresses: readonly Address[]): string {
  return [...addresses].sort().join(' ');
}
