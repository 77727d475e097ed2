/**
 * Asks a director's kernel how it would route a request from an off-segment client (a client on another network), and
 * an answer from a NAT realserver.
 */
import { type Address, getFamily } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { chooseOffSegmentClient } from '../../host/desired/off-segment-client.ts';
import { type RoutingFacts, routeLookupFact, routingFact } from '../../host/facts/route-lookup.ts';
import { findAddressOnLink, findHeldVip, type PathContext, type PathProblem } from './path-finding.ts';

/** One VIP of a service on the director under test. */
interface DirectorPath {
  readonly service: ServiceConfig;
  readonly vip: Address;
  readonly client: Address;
  readonly routing: RoutingFacts;
}

export async function judgeDirectorRoutes(context: PathContext): Promise<PathProblem[]> {
  const routing = await context.hosts.read(context.director, routingFact, null);
  if (routing.addresses.length === 0) throw new Error('`ip address` lists no addresses');
  const paths = context.services.flatMap((service) =>
    [...new Set(service.listen.map(({ address }) => address))].map((vip) => ({
      service,
      vip,
      client: chooseClient(context.config, vip),
      routing,
    })),
  );
  const problems = await Promise.all(
    paths.flatMap((path) => [judgeRequest(context, path), judgeNatAnswer(context, path)]),
  );
  return problems.filter((problem) => problem !== undefined);
}

export function chooseClient({ directors }: Config, vip: Address): Address {
  return chooseOffSegmentClient(vip, directors[0]?.dips.map(({ address }) => address) ?? []);
}

/** Whether the host has routes to particular networks. Its clients may all be there, and need no default route. */
export function hasSpecificRoutes({ routedInterfaces }: RoutingFacts, client: Address, device: string): boolean {
  return routedInterfaces.some((route) => route.family === getFamily(client) && route.device === device);
}

export function describeStrictFilter(
  host: string,
  arrival: string,
  departure: string,
): Pick<PathProblem, 'message' | 'hints'> {
  const key = `net.ipv4.conf.${arrival.replaceAll('.', '/')}.rp_filter`;
  return {
    message: `${host} drops client requests because they arrive on ${arrival} but replies would leave through ${departure}, and rp_filter is strict`,
    hints: [
      `ssh ${host} sysctl -w ${key}=2   # to keep it after a reboot, set it in the sysctl map of ${host} in the topology`,
    ],
  };
}

/**
 * Checks whether the director's reverse-path filter would drop a client's request. Only IPv4 has this filter. A BACKUP
 * does not have the VIP, so the lookup uses the BACKUP's own address in the network of the VIP.
 */
async function judgeRequest(context: PathContext, path: DirectorPath): Promise<PathProblem | undefined> {
  const { director, config, hosts } = context;
  const { vip, client, routing } = path;
  const hasVirtualMac = config.instances.some(
    ({ vips, extraVips, virtualMac }) =>
      virtualMac.enabled && [...vips, ...extraVips].some(({ address }) => address === vip),
  );
  const onLink = findAddressOnLink(routing.addresses, vip);
  // A VIP outside the director's networks is routed to it, and the interface on which requests arrive is not known.
  const arrival = onLink && (findHeldVip(routing.addresses, vip) ?? (hasVirtualMac ? undefined : onLink));
  if (getFamily(vip) === 6 || arrival === undefined) return undefined;
  const query = { to: arrival.address, from: client, arrivesOn: arrival.device };
  const [accepted, back] = await Promise.all([
    hosts.read(director, routeLookupFact, query),
    hosts.read(director, routeLookupFact, { to: client }),
  ]);
  if (accepted !== null) return undefined;
  if (back === null) return judgeMissingRoute(context, path, 'path.request_dropped', arrival.device);
  const isDoubtful = hasSpecificRoutes(routing, client, arrival.device);
  return {
    code: 'path.request_dropped',
    severity: isDoubtful ? 'warning' : 'failure',
    service: path.service.name,
    ...describeStrictFilter(director, arrival.device, back.device),
  };
}

async function judgeNatAnswer(context: PathContext, path: DirectorPath): Promise<PathProblem | undefined> {
  const { director, hosts } = context;
  const { service, client, routing } = path;
  const rip = service.realservers[0]?.address;
  if (service.mode !== 'nat' || rip === undefined) return undefined;
  const inside = (await hosts.read(director, routeLookupFact, { to: rip }))?.device;
  if (inside === undefined || inside === 'lo') return undefined;
  const dropped = { code: 'path.answer_dropped', severity: 'failure', service: service.name } as const;
  if (!isForwarding(routing, client, inside)) {
    const key = getFamily(client) === 4 ? 'net.ipv4.ip_forward' : 'net.ipv6.conf.all.forwarding';
    const message = `${director} drops the answers of NAT realservers because it does not forward packets from ${inside} (${key})`;
    return { ...dropped, message, hints: [`lvsctl apply --limit ${director}`] };
  }
  const [forwarded, back] = await Promise.all([
    hosts.read(director, routeLookupFact, { to: client, from: rip, arrivesOn: inside }),
    hosts.read(director, routeLookupFact, { to: client }),
  ]);
  if (forwarded !== null) return undefined;
  const outside = findAddressOnLink(routing.addresses, path.vip)?.device ?? inside;
  if (back === null) return judgeMissingRoute(context, path, 'path.answer_dropped', outside);
  const message = `${director} does not forward the answers of NAT realservers from ${inside} to clients on other networks`;
  return { ...dropped, message, hints: [`ssh ${director} ip route get ${client} from ${rip} iif ${inside}`] };
}

export function isForwarding({ ipv4Forwarding, forwardsIpv6 }: RoutingFacts, client: Address, device: string): boolean {
  return getFamily(client) === 4 ? ipv4Forwarding.includes(device) : forwardsIpv6;
}

/** Local clients need no default route, so the other directors' routes tell whether one is expected. */
async function judgeMissingRoute(
  { director, config, hosts }: PathContext,
  { service, client, routing }: DirectorPath,
  code: 'path.request_dropped' | 'path.answer_dropped',
  device: string,
): Promise<PathProblem> {
  const others = await Promise.all(
    config.directors.map(async ({ name }) =>
      (await hosts.read(name, routeLookupFact, { to: client }).catch(() => null)) === null ? [] : [name],
    ),
  );
  const [routed] = others.flat();
  if (routed === undefined) return describeNoOffSegmentRoute(client);
  return {
    code,
    severity: hasSpecificRoutes(routing, client, device) ? 'warning' : 'failure',
    service: service.name,
    message: `${director} cannot serve clients on other networks because it has no default route, unlike ${routed}`,
    hints: [`add a default route to the network configuration of ${director}`],
  };
}

export function describeNoOffSegmentRoute(client: Address): PathProblem {
  return {
    code: 'path.no_off_segment_route',
    message: `the path of IPv${getFamily(client)} clients on other networks was not verified, because hosts of the cluster have no default route`,
  };
}
