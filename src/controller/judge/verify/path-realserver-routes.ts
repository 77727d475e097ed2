/**
 * Asks each realserver's kernel how it would route a request from an off-segment client (a client on another network),
 * and the answer to it. A probe cannot find these routing faults, because the director that sends the probe is on the
 * realserver's own network.
 */

import { type Address, getFamily } from '../../../model/address.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { RouteLookup } from '../../host/facts/network.ts';
import { type RouteQuery, routeLookupFact, routingFact } from '../../host/facts/route-lookup.ts';
import {
  chooseClient,
  describeNoOffSegmentRoute,
  describeStrictFilter,
  hasSpecificRoutes,
  isForwarding,
} from './path-director-routes.ts';
import { findExternalGatewayFault } from './path-external-gateway.ts';
import {
  describeError,
  findHeldVip,
  formatNames,
  type PathContext,
  type PathProblem,
  rateFault,
} from './path-finding.ts';
import { findPublishedPort, type PublishedPort } from './path-published-ports.ts';
import { describeRoute, type RealserverPath, type RouteFault } from './path-realserver-path.ts';

interface UnverifiedPath {
  readonly realserver: string;
  readonly reason: string;
}

/** Any port in the range from which clients connect. */
const CLIENT_PORT = 49_152;

export async function judgeRealserverRoutes(context: PathContext): Promise<PathProblem[]> {
  const unverified: UnverifiedPath[] = [];
  const attempt = <T>({ name }: DestinationConfig, work: Promise<T[]>): Promise<T[]> =>
    work.catch((error: unknown) => {
      unverified.push({ realserver: name, reason: describeError(error) });
      return [];
    });
  const judgeListener = async (service: ServiceConfig, listener: Listener): Promise<PathProblem[]> => {
    const lookups = service.realservers.map((own) => attempt(own, lookUpPath(context, service, own, listener)));
    const paths = (await Promise.all(lookups)).flat();
    return (await Promise.all(paths.map((path) => attempt(path.destination, judgePath(context, path, paths))))).flat();
  };
  const problems = await Promise.all(
    context.services.flatMap((service) => service.listen.map((listener) => judgeListener(service, listener))),
  );
  const notes = [...Map.groupBy(unverified, ({ reason }) => reason)].map(
    ([reason, paths]): PathProblem => ({
      code: 'path.routes_not_verified',
      message: `the routes of ${formatNames(paths.map(({ realserver }) => realserver))} were not verified: ${reason}`,
    }),
  );
  return [...problems.flat(), ...notes];
}

async function lookUpPath(
  { config, hosts }: PathContext,
  service: ServiceConfig,
  destination: DestinationConfig,
  { protocol, address: vip, port }: Listener,
): Promise<RealserverPath[]> {
  // With `source_nat: true`, the realserver answers the director's own address, and the probe has tested that route.
  if (service.sourceNat === true) return [];
  const { name, address: rip } = destination;
  const routing = await hosts.read(name, routingFact, null);
  const source = service.mode === 'nat' ? rip : vip;
  const listDevices = (wanted: Address): string[] =>
    routing.addresses.filter(({ address }) => address === wanted).map(({ device }) => device);
  const [ripDevice] = listDevices(rip);
  if (ripDevice === undefined) throw new Error('the host does not have its `rip`');
  if (listDevices(source).length === 0) throw new Error(`the host does not have the VIP ${vip}`);
  const tunnelDevice = service.tunnel.type === 'gre' ? 'lvs-gre' : 'tunl0';
  const arrival = service.mode === 'tun' && listDevices(vip).includes(tunnelDevice) ? tunnelDevice : ripDevice;
  const client = service.sourceNat ?? chooseClient(config, vip);
  const ownPort = (service.mode === 'nat' && destination.port) || port || 1;
  const published = await findPublishedPort(hosts, name, { protocol, address: source, port: ownPort, device: arrival });
  const path = { service, destination, vip, client, source, arrival, ripDevice, routing };
  // If a NAT rule takes only some requests, both paths must work.
  const variants = published?.isCertain === false ? [undefined, published] : [published];
  return Promise.all(
    variants.map(async (variant) => ({
      ...path,
      ...(await lookUpRoutes(hosts, path, { protocol, port: ownPort }, variant)),
    })),
  );
}

async function lookUpRoutes(
  hosts: PathContext['hosts'],
  {
    service,
    destination: { name },
    client,
    source,
    arrival,
  }: Pick<RealserverPath, 'service' | 'destination' | 'client' | 'source' | 'arrival'>,
  { protocol, port }: Pick<Listener, 'protocol' | 'port'>,
  published: PublishedPort | undefined,
): Promise<Pick<RealserverPath, 'answerQuery' | 'answer' | 'isAccepted' | 'published'>> {
  const inner = published ?? { address: source, port };
  // The policy rule for NAT answers selects them by port.
  const withPorts = (sourcePort: number, destinationPort: number): Pick<RouteQuery, 'transport'> =>
    service.mode === 'nat' ? { transport: { protocol, sourcePort, destinationPort } } : {};
  const request = { to: inner.address, from: client, arrivesOn: arrival, ...withPorts(CLIENT_PORT, inner.port) };
  const unmarked = {
    from: inner.address,
    ...(published?.device && { arrivesOn: published.device }),
    ...withPorts(inner.port, CLIENT_PORT),
  };
  const answerQuery = { ...unmarked, ...(published?.mark && { mark: published.mark }) };
  const [answer, first, accepted] = await Promise.all([
    hosts.read(name, routeLookupFact, { to: client, ...answerQuery }),
    // A local socket needs a route before its packets can get a mark.
    published?.device ?? hosts.read(name, routeLookupFact, { to: client, ...unmarked }),
    getFamily(source) === 6 || arrival === 'lo' || hosts.read(name, routeLookupFact, request),
  ]);
  return {
    answerQuery,
    answer: first === null ? null : answer,
    isAccepted: accepted !== null,
    ...(published && { published }),
  };
}

async function judgePath(
  context: PathContext,
  path: RealserverPath,
  siblings: readonly RealserverPath[],
): Promise<PathProblem[]> {
  const { service, destination } = path;
  const routeFault = await (service.mode === 'nat'
    ? findNatFault(context, path)
    : findDirectFault(context, path, siblings));
  const fault =
    routeFault?.certainty === 'unknown'
      ? (findRequestFault(path) ?? routeFault)
      : (routeFault ?? findRequestFault(path));
  if (fault === undefined) return [];
  if (fault.code === 'path.no_off_segment_route') return [describeNoOffSegmentRoute(path.client)];
  const rated = rateFault(context, service.name, destination);
  const { certainty: own, ...problem } = fault;
  const certainty = own === 'certain' && path.published?.isCertain === false ? 'doubtful' : own;
  return [
    {
      ...problem,
      message: `${problem.message}${path.published ? `. A NAT rule passes its requests on (${path.published.rule})` : ''}`,
      service: service.name,
      realserver: destination.name,
      severity: ({ certain: rated, doubtful: 'warning', unknown: 'not-verified' } as const)[certainty],
      failsOffSegmentClients:
        certainty !== 'certain' && rated === 'failure' && !hasSpecificRoutes(path.routing, path.client, path.ripDevice),
    },
  ];
}

function findRequestFault({
  destination,
  client,
  arrival,
  routing,
  isAccepted,
  answer,
  published,
}: RealserverPath): RouteFault | undefined {
  if (isAccepted || answer === null) return undefined;
  const certainty = hasSpecificRoutes(routing, client, arrival) ? 'doubtful' : 'certain';
  if (published !== undefined) {
    // The filter ignores the mark of the answers, and even its loose mode needs some route to the client.
    const key = `net.ipv4.conf.${arrival.replaceAll('.', '/')}.rp_filter`;
    return {
      code: 'path.request_dropped',
      certainty,
      message: `${destination.name} drops client requests on ${arrival}, because rp_filter finds no route back to the clients there`,
      hints: [
        `set ${key}: 2 in the sysctl map of ${destination.name} in the topology, and add a default route to the host's network configuration`,
      ],
    };
  }
  return {
    code: 'path.request_dropped',
    certainty,
    ...describeStrictFilter(destination.name, arrival, answer.device),
  };
}

async function findNatFault(context: PathContext, path: RealserverPath): Promise<RouteFault | undefined> {
  const {
    service,
    destination: { name },
    client,
    answer,
  } = path;
  if (service.sourceNat !== undefined) {
    const message = `${name} has no route to ${client}, the source address of the requests of service ${service.name}`;
    const hints = [`set services.${service.name}.source_nat to true, or to a VIP on the network of ${name}`];
    return answer === null ? { code: 'path.answer_dropped', message, hints, certainty: 'certain' } : undefined;
  }
  const realserver = context.config.realservers.find((candidate) => candidate.name === name);
  if (realserver?.externalGateway) return findExternalGatewayFault(context, path);
  const gateway = realserver?.gateway?.via;
  if (gateway === undefined || answer?.via === gateway) return undefined;
  const actual = answer === null ? 'it has no route for them' : `it sends them ${describeRoute(answer)}`;
  const needsDefaultRoute = answer === null && path.published !== undefined && path.published.device === undefined;
  return {
    code: 'path.answer_bypasses_director',
    message: `the return path of ${name} is broken: its NAT answers must return through the gateway ${gateway}, but ${actual}`,
    hints: [
      ...(needsDefaultRoute
        ? [`add a default route to the network configuration of ${name}, because a redirected port needs one`]
        : []),
      `lvsctl apply --limit ${name}`,
      `ssh ${name} ip rule   # look for a rule that comes before the one of lvsctl`,
    ],
    certainty: 'certain',
  };
}

/** Judges the answer of a DR or TUN realserver, which must reach the client without a director. */
async function findDirectFault(
  context: PathContext,
  path: RealserverPath,
  siblings: readonly RealserverPath[],
): Promise<RouteFault | undefined> {
  const { destination, client, answer } = path;
  if (answer !== null) return findDroppingDirector(context, path, answer);
  // A cluster with only local clients needs no default route. Expect one only if the director or another realserver has
  // a route to the client.
  const directorRoute = await context.hosts.read(context.director, routeLookupFact, { to: client });
  const routed = await findRoutedSibling(context, siblings);
  if (directorRoute === null && routed === undefined)
    return { ...describeNoOffSegmentRoute(client), certainty: 'unknown' };
  const isDoubtful =
    (routed === undefined && !context.areNamed) || hasSpecificRoutes(path.routing, client, path.ripDevice);
  return {
    code: 'path.answer_dropped',
    message: `${destination.name} cannot answer clients on other networks because it has no default route, unlike ${routed ?? context.director}`,
    hints: [
      `add a default route to the network configuration of ${destination.name}, through a router that is not a director`,
    ],
    certainty: isDoubtful ? 'doubtful' : 'certain',
  };
}

async function findRoutedSibling(
  context: PathContext,
  siblings: readonly RealserverPath[],
): Promise<string | undefined> {
  for (const sibling of siblings) {
    const { answer, destination } = sibling;
    if (answer !== null && (await findDroppingDirector(context, sibling, answer)) === undefined)
      return destination.name;
  }
  return undefined;
}

/** Finds a director that is the realserver's gateway and drops the answers, now or when it becomes MASTER. */
async function findDroppingDirector(
  context: PathContext,
  { destination, client, source }: RealserverPath,
  answer: RouteLookup,
): Promise<RouteFault | undefined> {
  const { config, hosts } = context;
  if (answer.via === null) return undefined;
  const { via } = answer;
  const gateways = await Promise.all(
    config.directors.map(async ({ name, dips }) => {
      const routing = await hosts.read(name, routingFact, null).catch(() => undefined);
      if (routing === undefined && dips.some(({ address }) => address === via))
        throw new Error(`its gateway is the director ${name}, which cannot be asked`);
      const device = findHeldVip(routing?.addresses ?? [], via)?.device;
      return routing === undefined || device === undefined ? [] : [{ name, routing, device }];
    }),
  );
  const [gateway] = gateways.flat();
  if (gateway === undefined) return undefined;
  const { name, routing, device } = gateway;
  // An IPv4 host drops forwarded packets whose source is any of its own addresses. If the director does not have the
  // VIP now, a lookup from the gateway address therefore gives the result that the VIP would give.
  const isVipLocal = routing.addresses.some(({ address }) => address === source);
  const from = isVipLocal || getFamily(source) === 6 ? source : via;
  const forwarded = await hosts.read(name, routeLookupFact, { to: client, from, arrivesOn: device });
  const isRouter = isForwarding(routing, client, device);
  if (isRouter && forwarded !== null) return undefined;
  const effect = isRouter && !isVipLocal ? 'which drops them whenever it has the VIP' : 'which drops them';
  return {
    code: 'path.answer_dropped',
    message: `${destination.name} routes its answers from ${source} to clients on other networks ${describeRoute(answer)}. That is the director ${name}, ${effect}`,
    hints: [
      `change the default route in the network configuration of ${destination.name} to a router that is not a director; SSH may use that route`,
    ],
    certainty: 'certain',
  };
}
