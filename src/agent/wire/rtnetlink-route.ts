/** rtnetlink (rtnetlink(7)): the routes by which a host takes packets to an IPv6 address for its own. */
import { type Address, addressFromBytes } from '../../model/address.ts';
import { Reader, Writer } from './byte-cursor.ts';
import { decodeAttributes } from './netlink-attributes.ts';

export const RTM_GETROUTE = 26;

const AF_INET6 = 10;
/** uapi/linux/rtnetlink.h. */
const RT_TABLE_LOCAL = 255;
const RTN_LOCAL = 2;
const RTA_DST = 1;
const RTA_OIF = 4;

/** rtmsg: family | lengths of destination, of source | tos | table | protocol | scope | type, u8 each | flags u32. */
export function encodeLocalRouteDump(): Uint8Array {
  return new Writer(12).u8(AF_INET6).zeros(3).u8(RT_TABLE_LOCAL).zeros(2).u8(RTN_LOCAL).zeros(4).done();
}

/** @returns undefined: a route of another kind, as kernels before 4.20 list them all. @throws MalformedError */
export function decodeLocalRoute(payload: Uint8Array): { address: Address; ifindex: number } | undefined {
  const input = new Reader(payload);
  const type = input.bytes(12)[7];
  const attributes = decodeAttributes(input.rest());
  const destination = attributes.get(RTA_DST);
  if (type !== RTN_LOCAL || destination?.length !== 16 || attributes.get(RTA_OIF) === undefined) return undefined;
  return { address: addressFromBytes(destination), ifindex: attributes.u32(RTA_OIF) };
}
