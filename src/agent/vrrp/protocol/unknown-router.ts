/**
 * Who speaks for our VRID and is none of us, or is and says something else than we do. An operator is told; nothing else comes
 * of it, because anybody on the link can send such a packet (RFC 9568 section 9). Pure.
 */
import { type Address, isLinkLocal } from '../../../model/address.ts';
import type { Advertisement } from '../../wire/vrrp.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { DropReason } from './packet-validation.ts';

export interface UnknownRouter {
  readonly source: Address;
  /** A director of the topology or one of its peers: it only runs with something else. */
  readonly isKnown: boolean;
  readonly version: 2 | 3;
  readonly priority: number;
  readonly addresses: readonly Address[];
}

/** Packets from beyond a router do not speak on this link, and those from our own address are our own, brought back by a loop. */
const IGNORED_DROP_REASONS: readonly DropReason[] = ['ttl', 'own-source'];

/** @param reason why the packet was not believed, or null: it was */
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

/** A director's link-local address is known to that director only. */
function isKnownSource({ neighbours, unnamed }: InstanceSetup, source: Address): boolean {
  return neighbours.includes(source) || (unnamed > 0 && isLinkLocal(source));
}

function toSortedKey(addresses: readonly Address[]): string {
  return [...addresses].sort().join(' ');
}
