/** Validation rules for the routes of VRRP instances. They find the routes that the kernel always refuses. */
import { getFamily, isLinkLocal } from '../../address.ts';
import type { RouteConfig } from '../../route.ts';
import { formatRoute, formatRouteDestination } from '../../route.ts';
import type { RuleContext } from './rule.ts';

/** `key` is null if the problem concerns the whole route. */
type RouteProblem = readonly [key: string | null, message: string, expected: string];

export function checkRoutes({ config, report }: RuleContext): void {
  for (const { name, routes = [] } of config.instances) {
    const texts = routes.map(formatRoute);
    for (const [index, route] of routes.entries()) {
      const at = ['vrrp', name, 'routes', index];
      if (texts.indexOf(formatRoute(route)) < index) report(at, `the route ${formatRoute(route)} is listed twice`);
      for (const [key, message, expected] of [...listFamilyProblems(route), ...listNextHopProblems(route)])
        report(key === null ? at : [...at, key], message, { expected });
    }
  }
}

function listFamilyProblems(route: RouteConfig): RouteProblem[] {
  const family = getFamily(route.destination);
  const problems = (['via', 'source'] as const).flatMap((key): RouteProblem[] => {
    const address = route[key];
    if (address === undefined || getFamily(address) === family) return [];
    return [
      [key, `${address} is not in the address family of ${formatRouteDestination(route)}`, `an IPv${family} address`],
    ];
  });
  if (family === 6 && route.scope !== undefined) problems.push(['scope', 'an IPv6 route has no scope', 'no `scope`']);
  return problems;
}

function listNextHopProblems({ via, interface: device, blackhole, onlink, scope }: RouteConfig): RouteProblem[] {
  const hasNextHop = via !== undefined || device !== undefined;
  if (blackhole)
    return hasNextHop || onlink
      ? [['blackhole', 'a blackhole route has no next hop', 'no `via`, `interface` or `onlink`']]
      : [];
  if (!hasNextHop) return [[null, 'the route has no next hop', '`via`, `interface` or `blackhole: true`']];
  if (onlink && (via === undefined || device === undefined))
    return [['onlink', '`onlink` needs a gateway and its interface', 'both `via` and `interface`']];
  if (via === undefined) return [];
  if (isLinkLocal(via) && device === undefined)
    return [['via', `the gateway ${via} is link-local, so it does not identify an interface`, 'an `interface`']];
  if (scope === 'host' || (scope === 'link' && onlink))
    return [['scope', `a route with the scope ${scope} cannot have this gateway`, 'no `scope`, or no `via`']];
  return [];
}
