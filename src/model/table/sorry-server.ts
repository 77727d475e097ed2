/** Builds the destination for the sorry server, which replaces the realservers when the service loses quorum. Does no I/O. */

import { type Address, type Family, parseAddress } from '../address.ts';
import { getServiceFamily } from '../config/listeners.ts';
import type { DestinationConfig, Mode, ServiceConfig } from '../config/virtual-service.ts';
import { createDestination, type IpvsDestination, type Tunnel } from './ipvs.ts';

/**
 * Builds the IPVS destination for the sorry server of a service. A sorry server on the director itself is a loopback
 * destination that always uses direct routing, so the packet keeps its VIP and port. NAT is not used there because, in
 * testing, NAT to the loopback address never got a reply.
 * @param listenerPort - the port to use in DR and TUN mode
 * @returns an empty list if the service has no sorry server
 */
export function buildSorryDestinations(
  service: ServiceConfig,
  listenerPort: number,
  tunnel: Tunnel,
): IpvsDestination[] {
  const host = findSorryHost(service);
  if (host === undefined) return [];
  const { address, mode, port } = host;
  return [createDestination({ address, port: mode === 'nat' ? (port ?? listenerPort) : listenerPort }, mode, tunnel)];
}

export interface DestinationLists {
  readonly destinations: readonly IpvsDestination[];
  readonly removed: readonly IpvsDestination[];
}

/**
 * Adds the sorry server to the entries of the realservers. A realserver that is also the sorry server has one entry,
 * which belongs to the sorry server while that is active.
 */
export function addSorryServer(
  realservers: DestinationLists,
  [sorry]: readonly IpvsDestination[],
  state: 'active' | 'kept' | 'absent',
): DestinationLists {
  if (sorry === undefined || state === 'absent') return realservers;
  const { destinations, removed } = realservers;
  const isOther = ({ address, port }: IpvsDestination): boolean => address !== sorry.address || port !== sorry.port;
  // The sorry server comes first, so that it is added before the realservers are removed.
  if (state === 'active')
    return { destinations: [sorry, ...destinations.filter(isOther)], removed: removed.filter(isOther) };
  if (!destinations.every(isOther) || !removed.every(isOther)) return realservers;
  return { destinations: [...destinations, { ...sorry, weight: 0 }], removed };
}

export function keepsSorryServer({ sorry }: ServiceConfig): boolean {
  return sorry?.kind === 'host' && sorry.keep === true;
}

interface SorryHost {
  readonly address: Address;
  readonly mode: Mode;
  readonly port: number | null;
}

function findSorryHost(service: ServiceConfig): SorryHost | undefined {
  const { sorry } = service;
  if (sorry?.kind === 'host') return sorry;
  const address = sorry === null ? undefined : parseAddress(LOOPBACK[getServiceFamily(service)]);
  return address === undefined ? undefined : { address, mode: 'dr', port: null };
}

const LOOPBACK: Readonly<Record<Family, string>> = { 4: '127.0.0.1', 6: '::1' };

/** Whether the realservers stay in the table with weight 0 while the sorry server is active. */
export function quiescesRealservers({ sorry }: ServiceConfig): boolean {
  return sorry?.kind === 'host' && sorry.quiesce;
}

export function listRealserversOfSorryHost({ sorry, realservers }: ServiceConfig): DestinationConfig[] {
  if (sorry?.kind !== 'host') return [];
  return realservers.filter(({ address, unused }) => address === sorry.address && !unused);
}
