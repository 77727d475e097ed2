/** Set operations on the VIPs and tunnels of a realserver. */
import type { RealserverNetwork, RealserverVip, ReturnRoute } from './desired-host.ts';

export function isSameVip(a: RealserverVip, b: RealserverVip): boolean {
  return a.device === b.device && a.address === b.address;
}

/** Returns the VIPs and tunnels of both networks. The GRE device and the gateway of `first` take precedence. */
export function mergeNetworks(first: RealserverNetwork, second: RealserverNetwork): RealserverNetwork {
  const key = (vip: RealserverVip) => `${vip.device} ${vip.address}`;
  const added = second.vips.filter((vip) => !first.vips.some((other) => isSameVip(vip, other)));
  return {
    vips: [...first.vips, ...added].sort((a, b) => (key(a) < key(b) ? -1 : 1)),
    tunnel: first.tunnel || second.tunnel,
    tunnel6: first.tunnel6 || second.tunnel6,
    guePorts: [...new Set([...first.guePorts, ...second.guePorts])].sort((a, b) => a - b),
    gre: first.gre ?? second.gre,
    returnRoute: first.returnRoute ? addReturnPorts(first.returnRoute, second.returnRoute) : second.returnRoute,
  };
}

/** Returns `route`, extended to the source ports of `other`. A route without `ports` covers all of them. */
export function addReturnPorts(route: ReturnRoute, other: ReturnRoute | null): ReturnRoute {
  const { ports, ...allPorts } = route;
  if (other === null || ports === undefined) return route;
  return other.ports === undefined ? allPorts : { ...route, ports: [...new Set([...ports, ...other.ports])].sort() };
}

/** Whether some replies that use the `placed` route would no longer use the gateway with the `wanted` route. */
export function narrowsReturnRoute(wanted: ReturnRoute | null, placed: ReturnRoute | null): boolean {
  if (placed === null) return false;
  return wanted === null || addReturnPorts(wanted, placed).ports?.length !== wanted.ports?.length;
}

/** Returns `network` without the VIPs, fallback tunnel devices and GUE ports of `excluded`. */
export function subtractNetwork(network: RealserverNetwork, excluded: RealserverNetwork): RealserverNetwork {
  return {
    ...network,
    vips: network.vips.filter((vip) => !excluded.vips.some((other) => isSameVip(vip, other))),
    tunnel: network.tunnel && !excluded.tunnel,
    tunnel6: network.tunnel6 && !excluded.tunnel6,
    guePorts: network.guePorts.filter((port) => !excluded.guePorts.includes(port)),
  };
}
