/** Asks the kernel how it routes one address, as `ip route get` does (rtnetlink(7)). */
import { formatRouteMessage, parseRoute } from 'netlink/dist/rt/structs.js';
import { AttrStream } from 'netlink/dist/structs.js';
import { type Address, addressToBytes, getFamily, getHostPrefix } from '../../model/address.ts';
import { decodeBuffer } from './wrap-decoder-errors.ts';

const ADDRESS_FAMILIES = { 4: 2, 6: 10 } as const;
/** The size of struct rtmsg. */
const HEADER_BYTES = 12;

export function encodeRouteLookup(address: Address): Uint8Array {
  const stream = new AttrStream();
  const data = { family: ADDRESS_FAMILIES[getFamily(address)], dstLen: getHostPrefix(address) };
  formatRouteMessage({ kind: 'route', data, attrs: { dst: Buffer.from(addressToBytes(address)) } }, stream);
  return Buffer.concat(stream.bufs);
}

/**
 * Whether the route delivers packets to this host.
 * @throws MalformedError
 */
export function isLocalRoute(payload: Uint8Array): boolean {
  return decodeBuffer(payload, (buffer) => parseRoute(buffer.subarray(0, HEADER_BYTES)).type === 'LOCAL');
}
