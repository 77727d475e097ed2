/** A route that exists only on the MASTER of a VRRP instance, and its text form. */
import type { Address } from './address.ts';

export interface RouteConfig {
  readonly destination: Address;
  readonly prefixLength: number;
  readonly via?: Address | undefined;
  readonly interface?: string | undefined;
  /** The preferred source address of the packets that the director itself sends on the route. */
  readonly source?: Address | undefined;
  readonly metric?: number | undefined;
  /** Absent for the main table. */
  readonly table?: number | undefined;
  /** Absent for the scope `global`. */
  readonly scope?: 'link' | 'host' | undefined;
  readonly blackhole?: true | undefined;
  readonly onlink?: true | undefined;
  /** Set if the state of `interface` does not affect the instance. */
  readonly noTrack?: true | undefined;
}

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
