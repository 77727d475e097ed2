/** Converts between rtnetlink messages and the routes `local VIP dev lo`, which accept packets for announced VIPs. */
import {
  type Address,
  addressFromBytes,
  addressToBytes,
  type Family,
  getFamily,
  getHostPrefix,
} from '../../model/address.ts';
import { AttributeWriter, decodeAttributes } from './netlink-attributes.ts';

const FAMILIES = { 4: 2, 6: 10 } as const;
const [RT_TABLE_LOCAL, RT_SCOPE_HOST, RTN_LOCAL] = [255, 254, 2];
const RTA = { dst: 1, oif: 4, priority: 6 } as const;
/** The size of struct rtmsg. */
const HEADER_BYTES = 12;
const LOOPBACK_INDEX = 1;
/** The route of an address has metric 0, and the kernel refuses a second one with that metric. */
const METRIC = 100;

export function encodeAcceptRoute(vip: Address, protocol: number): Uint8Array {
  const header = [
    FAMILIES[getFamily(vip)],
    getHostPrefix(vip),
    0,
    0,
    RT_TABLE_LOCAL,
    protocol,
    RT_SCOPE_HOST,
    RTN_LOCAL,
  ];
  const writer = new AttributeWriter().prefix(...header, 0, 0, 0, 0);
  return writer.raw(RTA.dst, addressToBytes(vip)).u32(RTA.oif, LOOPBACK_INDEX).u32(RTA.priority, METRIC).done();
}

export function encodeAcceptRouteDump(family: Family, protocol: number): Uint8Array {
  return Uint8Array.of(FAMILIES[family], 0, 0, 0, RT_TABLE_LOCAL, protocol, 0, 0, 0, 0, 0, 0);
}

/** @returns undefined for any other route; kernels before 4.20 ignore the filter in the request */
export function decodeAcceptRoute(payload: Uint8Array, family: Family, protocol: number): Address | undefined {
  if (payload[0] !== FAMILIES[family] || payload[5] !== protocol || payload[7] !== RTN_LOCAL) return undefined;
  const destination = decodeAttributes(payload.subarray(HEADER_BYTES)).get(RTA.dst);
  return destination && addressFromBytes(destination);
}
