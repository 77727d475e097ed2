/** Lists the kernel's ARP and NDP entries (rtnetlink(7)), using the codecs of the `netlink` package. */
import { formatNeighbor, MessageType, parseNeighborMessage } from 'netlink/dist/rt/structs.js';
import { type Address, addressFromBytes } from '../../model/address.ts';
import { formatMac } from './mac-address.ts';
import { decodeBuffer } from './wrap-decoder-errors.ts';

export const RTM_GETNEIGH: number = MessageType.GETNEIGH;

const MAC_BYTES = 6;
const UNCONFIRMED_STATES = ['stale', 'delay', 'probe'] as const;

export interface Neighbour {
  readonly address: Address;
  readonly mac: string;
  readonly interfaceIndex: number;
  /**
   * A `stale` MAC address has not been confirmed recently. The next packet to it starts a `delay`, and then the kernel
   * sends a `probe`.
   */
  readonly state: 'confirmed' | (typeof UNCONFIRMED_STATES)[number];
}

export function encodeNeighbourDump(): Uint8Array {
  return formatNeighbor({});
}

/**
 * Decodes one entry of the neighbour table.
 * @returns undefined for an unresolved entry, and for a link that does not use ARP or NDP
 * @throws MalformedError
 */
export function decodeNeighbour(payload: Uint8Array): Neighbour | undefined {
  const { data, attrs } = decodeBuffer(payload, parseNeighborMessage);
  const { dst, lladdr } = attrs;
  if (lladdr?.length !== MAC_BYTES || data.state?.noarp || (dst?.length !== 4 && dst?.length !== 16)) return undefined;
  return {
    address: addressFromBytes(dst),
    mac: formatMac(lladdr),
    interfaceIndex: data.ifindex ?? 0,
    state: UNCONFIRMED_STATES.find((state) => data.state?.[state]) ?? 'confirmed',
  };
}
