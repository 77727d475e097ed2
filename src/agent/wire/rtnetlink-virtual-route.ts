/** Converts between the routes of VRRP instances and rtnetlink messages (rtnetlink(7), uapi/linux/rtnetlink.h). */
import { addressFromBytes, addressToBytes, type Family, getFamily } from '../../model/address.ts';
import { MAIN_TABLE, type RouteConfig } from '../../model/route.ts';
import { align, getU16, getU32, putU32 } from './host-byte-order.ts';
import { type Attributes, AttributeWriter, decodeAttributes } from './netlink-attributes.ts';

export const RTM_NEWROUTE = 24;
export const RTM_DELROUTE = 25;

/**
 * Marks the routes of the agent, so that it removes no others. The number is not assigned in uapi/linux/rtnetlink.h or
 * in iproute2's rt_protos. `ip route show table all proto 76` lists the routes.
 */
const ROUTE_PROTOCOL = 76;

const FAMILIES = { 4: 2, 6: 10 } as const;
const SCOPES = { global: 0, link: 253, host: 254 } as const;
const [RTN_UNICAST, RTN_BLACKHOLE] = [1, 6];
const RTNH_F_ONLINK = 4;
const RTA = { dst: 1, oif: 4, gateway: 5, priority: 6, prefsrc: 7, multipath: 9, table: 15 } as const;
/** The sizes of struct rtmsg and struct rtnexthop. */
const [HEADER_BYTES, NEXT_HOP_BYTES] = [12, 8];

/** A route as the kernel describes it, with the index of its interface instead of the name. */
export interface RouteMessage extends Omit<RouteConfig, 'interface' | 'noTrack'> {
  readonly ifindex?: number | undefined;
}

export function encodeOwnRouteDump(family: Family): Uint8Array {
  return Uint8Array.of(FAMILIES[family], 0, 0, 0, 0, ROUTE_PROTOCOL, 0, 0, 0, 0, 0, 0);
}

export function encodeRoute(route: RouteMessage): Uint8Array {
  const { destination, prefixLength, via, ifindex, source, metric, table = MAIN_TABLE, scope = 'global' } = route;
  const header = new Uint8Array(HEADER_BYTES);
  const type = route.blackhole ? RTN_BLACKHOLE : RTN_UNICAST;
  header.set([FAMILIES[getFamily(destination)], prefixLength, 0, 0, 0, ROUTE_PROTOCOL, SCOPES[scope], type]);
  putU32(header, 8, route.onlink ? RTNH_F_ONLINK : 0);
  const writer = new AttributeWriter().prefix(...header);
  writer.raw(RTA.dst, addressToBytes(destination)).u32(RTA.table, table);
  if (via !== undefined) writer.raw(RTA.gateway, addressToBytes(via));
  if (source !== undefined) writer.raw(RTA.prefsrc, addressToBytes(source));
  if (ifindex !== undefined) writer.u32(RTA.oif, ifindex);
  if (metric !== undefined) writer.u32(RTA.priority, metric);
  return writer.done();
}

/**
 * Decodes a route of the agent. The kernel joins IPv6 routes that differ only in the gateway, so the result has one
 * entry for each next hop.
 * @returns nothing for any other route; kernels before 4.20 ignore the filter in the request and list all routes
 * @throws MalformedError
 */
export function decodeOwnRoutes(payload: Uint8Array, family: Family): RouteMessage[] {
  const [messageFamily, prefixLength = 0, , , , protocol, scope, type, flags = 0] = payload;
  if (messageFamily !== FAMILIES[family] || protocol !== ROUTE_PROTOCOL) return [];
  const attributes = decodeAttributes(payload.subarray(HEADER_BYTES));
  const readNumber = (id: number): number | undefined => attributes.get(id) && attributes.u32(id);
  const [source, multipath] = [attributes.get(RTA.prefsrc), attributes.get(RTA.multipath)];
  const route: RouteMessage = {
    destination: addressFromBytes(attributes.get(RTA.dst) ?? new Uint8Array(family === 4 ? 4 : 16)),
    prefixLength,
    source: source && addressFromBytes(source),
    metric: readNumber(RTA.priority),
    table: readNumber(RTA.table),
    scope: (['link', 'host'] as const).find((name) => SCOPES[name] === scope),
  };
  if (type === RTN_BLACKHOLE) return [{ ...route, blackhole: true }];
  const nextHops = multipath ? decodeNextHops(multipath) : [decodeNextHop(attributes, readNumber(RTA.oif), flags)];
  return nextHops.map((nextHop) => ({ ...route, ...nextHop }));
}

type NextHop = Pick<RouteMessage, 'via' | 'ifindex' | 'onlink'>;

function decodeNextHops(bytes: Uint8Array): NextHop[] {
  if (bytes.length < NEXT_HOP_BYTES) return [];
  const length = Math.max(NEXT_HOP_BYTES, getU16(bytes, 0));
  const first = decodeNextHop(
    decodeAttributes(bytes.subarray(NEXT_HOP_BYTES, length)),
    getU32(bytes, 4),
    bytes[2] ?? 0,
  );
  return [first, ...decodeNextHops(bytes.subarray(align(length)))];
}

function decodeNextHop(attributes: Attributes, ifindex: number | undefined, flags: number): NextHop {
  const via = attributes.get(RTA.gateway);
  return { via: via && addressFromBytes(via), ifindex, onlink: flags & RTNH_F_ONLINK ? true : undefined };
}

/** The metric that the kernel gives a route without one (IP6_RT_PRIO_USER for IPv6). */
const DEFAULT_METRICS = { 4: 0, 6: 1024 } as const;

/** Whether the kernel's route is the one that a request creates. Without an interface, the kernel chooses one. */
export function isSameRoute(found: RouteMessage, wanted: RouteMessage): boolean {
  const identify = (route: RouteMessage): string => {
    const { destination, prefixLength, via, source, scope, blackhole, onlink, table = MAIN_TABLE } = route;
    const metric = route.metric || DEFAULT_METRICS[getFamily(destination)];
    return [destination, prefixLength, via, source, scope, blackhole, onlink, table, metric].join();
  };
  return identify(found) === identify(wanted) && (wanted.ifindex ?? found.ifindex) === found.ifindex;
}
