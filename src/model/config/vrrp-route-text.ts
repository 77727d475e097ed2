/** Formats the routes of VRRP instances. */
import type { RouteConfig } from './vrrp-route.ts';

/** RT_TABLE_MAIN in uapi/linux/rtnetlink.h. */
export const MAIN_TABLE = 254;

export function formatRouteDestination({ destination, prefixLength }: RouteConfig): string {
  return `${destination}/${prefixLength}`;
}

/** Formats a route in the syntax of ip-route(8), which keepalived.conf also uses. */
export function formatRoute(route: RouteConfig): string {
  const { via, interface: dev, source: src, metric, table, scope } = route;
  return [
    ...(route.blackhole ? ['blackhole'] : []),
    formatRouteDestination(route),
    ...Object.entries({ via, dev, src, metric, table, scope }).flatMap(([keyword, value]) =>
      value === undefined ? [] : `${keyword} ${value}`,
    ),
    ...(route.onlink ? ['onlink'] : []),
  ].join(' ');
}
