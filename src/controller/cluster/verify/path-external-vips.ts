/** The rule of the path verification for an external VIP that the directors have only on lo. */
import type { Address } from '../../../model/address.ts';
import { findExternalVipInterface } from '../../../model/status/external-vips.ts';
import { routingFact } from '../../host/facts/route-lookup.ts';
import { findAddressOnLink, findHeldVip, type PathContext, type PathProblem } from './path-finding.ts';

/**
 * Warns of a VIP for which no director answers ARP or neighbour discovery, although it is in a local network. A
 * director never answers for an address on lo. It is no failure, because a router may have a host route for the VIP.
 */
export async function findUnansweredVips(context: PathContext): Promise<PathProblem[]> {
  const { director, state, services, hosts } = context;
  const listeners = services.flatMap(({ listen }) => listen.map(({ address }) => address));
  const vips = [...new Set(listeners)].filter((vip) => findExternalVipInterface(state, vip) === 'lo');
  if (vips.length === 0) return [];
  const { addresses } = await hosts.read(director, routingFact, null);
  const problems = vips.map(async (vip): Promise<PathProblem[]> => {
    const device = findAddressOnLink(addresses, vip)?.device;
    if (device === undefined || (await isOnAnyInterface(context, vip))) return [];
    const message = `the external VIP ${vip} is in the network of ${device}, but ${director} has it only on lo and does not answer ARP or neighbour discovery for it; clients fail unless a router sends them to a director`;
    const hints = [`make the owner of ${vip} add it to ${device} on one director`];
    return [{ code: 'path.external_vip_unanswered', severity: 'warning', message, hints }];
  });
  return (await Promise.all(problems)).flat();
}

async function isOnAnyInterface({ config, hosts }: PathContext, vip: Address): Promise<boolean> {
  const routings = await Promise.all(
    config.directors.map(({ name }) => hosts.read(name, routingFact, null).catch(() => undefined)),
  );
  return routings.some((routing) => findHeldVip(routing?.addresses ?? [], vip) !== undefined);
}
