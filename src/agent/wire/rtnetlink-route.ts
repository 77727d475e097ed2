/** Lists the local IPv6 routes (rtnetlink(7)), which make the host accept packets for an address. */
import { formatRoute, MessageType, parseRoute, parseRouteAttrs, RoutingTableClass } from 'netlink/dist/rt/structs.js';
import { type Address, addressFromBytes } from '../../model/address.ts';
import { decodeBuffer } from './wrap-decoder-errors.ts';

export const RTM_GETROUTE: number = MessageType.GETROUTE;

const AF_INET6 = 10;
/** The size of struct rtmsg. */
const HEADER_BYTES = 12;

export function encodeLocalRouteDump(): Uint8Array {
  return formatRoute({ family: AF_INET6, table: RoutingTableClass.LOCAL, type: 'LOCAL' });
}

/**
 * Decodes a local IPv6 route.
 * @returns undefined for any other route; kernels before 4.20 ignore the filter in the request and list all routes
 * @throws MalformedError
 */
export function decodeLocalRoute(payload: Uint8Array): { address: Address; ifindex: number } | undefined {
  return decodeBuffer(payload, (buffer) => {
    if (parseRoute(buffer.subarray(0, HEADER_BYTES)).type !== 'LOCAL') return undefined;
    const { dst, oif } = parseRouteAttrs(buffer.subarray(HEADER_BYTES));
    return dst?.length === 16 && oif !== undefined ? { address: addressFromBytes(dst), ifindex: oif } : undefined;
  });
}
