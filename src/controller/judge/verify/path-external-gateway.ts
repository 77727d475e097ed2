/**
 * Judges the return path of a NAT realserver with `gateway: external`. Only the realserver's next hop is known. A
 * router may still pass the answers to the MASTER, so a route through a router is a failure only in clear cases.
 */
import type { Address } from '../../../model/address.ts';
import type { RouteLookup } from '../../host/facts/network.ts';
import { routeLookupFact, routingFact } from '../../host/facts/route-lookup.ts';
import { describeNoOffSegmentRoute, hasSpecificRoutes } from './path-director-routes.ts';
import { findHeldVip, type PathContext } from './path-finding.ts';
import { describeRoute, type RealserverPath, type RouteFault } from './path-realserver-path.ts';

export async function findExternalGatewayFault(
  context: PathContext,
  path: RealserverPath,
): Promise<RouteFault | undefined> {
  const { destination, vip, answer, answerQuery } = path;
  // The route to the VIP is also the route to the clients on the VIP's network.
  const near = await context.hosts.read(destination.name, routeLookupFact, { to: vip, ...answerQuery });
  if (answer === null) return judgeMissingRoute(context, path, near);
  const fault = await judgeNextHop(context, path, answer);
  if (fault !== undefined && fault.certainty !== 'unknown') return fault;
  return near?.via === null
    ? { ...describeBypass(path, `on the network of ${vip}`, near), certainty: 'doubtful' }
    : fault;
}

/** Without a default route, the service works at most for clients on networks to which the realserver has a route. */
async function judgeMissingRoute(
  context: PathContext,
  path: RealserverPath,
  near: RouteLookup | null,
): Promise<RouteFault> {
  const { destination, client, routing, ripDevice, vip } = path;
  if (near?.via)
    return (await judgeNextHop(context, path, near)) ?? { ...describeNoOffSegmentRoute(client), certainty: 'unknown' };
  const certainty = hasSpecificRoutes(routing, client, ripDevice) ? 'doubtful' : 'certain';
  if (near !== null) return { ...describeBypass(path, `on the network of ${vip}`, near), certainty };
  return {
    code: 'path.answer_dropped',
    message: `${destination.name} has no route for its NAT answers, neither to the network of ${vip} nor a default route`,
    hints: listHints(path),
    certainty,
  };
}

async function judgeNextHop(
  context: PathContext,
  path: RealserverPath,
  route: RouteLookup,
): Promise<RouteFault | undefined> {
  const { director, config, hosts } = context;
  const { destination, client, routing, ripDevice, vip } = path;
  const { addresses } = await hosts.read(director, routingFact, null);
  const isMaster = findHeldVip(addresses, vip) !== undefined;
  const bypass = describeBypass(path, 'on other networks', route);
  if (route.via !== null && findHeldVip(addresses, route.via) !== undefined) return undefined;
  const isOtherDirector = config.directors.some(({ dips }) => dips.some(({ address }) => address === route.via));
  // Whatever manages the route may change it when this director becomes MASTER.
  if (isOtherDirector) return { ...bypass, certainty: isMaster ? 'certain' : 'doubtful' };
  if (route.via !== null && isVip(context, route.via))
    return isMaster ? { ...bypass, certainty: 'certain' } : undefined;
  const own = await hosts.read(director, routeLookupFact, { to: client });
  if (own !== null && own.via === route.via) {
    const isClear = route.device !== ripDevice && !hasSpecificRoutes(routing, client, ripDevice);
    return { ...bypass, certainty: isClear ? 'certain' : 'doubtful' };
  }
  return {
    code: 'path.routes_not_verified',
    message: `${destination.name} sends its NAT answers ${describeRoute(route)}; lvsctl cannot verify that they reach the MASTER from there`,
    certainty: 'unknown',
  };
}

function isVip({ config: { instances, directors, externalVips = [] } }: PathContext, wanted: Address): boolean {
  const vips = [
    ...instances.flatMap((instance) => [...instance.vips, ...instance.extraVips]),
    ...directors.flatMap((director) => director.vips),
  ];
  return externalVips.includes(wanted) || vips.some(({ address }) => address === wanted);
}

function describeBypass(path: RealserverPath, clients: string, route: RouteLookup): Omit<RouteFault, 'certainty'> {
  return {
    code: 'path.answer_bypasses_director',
    message: `the NAT answers of ${path.destination.name} must return through the director that holds ${path.vip}, but for clients ${clients} it sends them ${describeRoute(route)}`,
    hints: listHints(path),
  };
}

function listHints({ destination: { name }, service }: RealserverPath): string[] {
  return [
    `route the answers of ${name} through a VIP of the directors, or set realservers.${name}.gateway to that VIP, or set services.${service.name}.source_nat`,
  ];
}
