/** The destination that has the place of the realservers when not enough of them lives. Pure. */

import { type Address, type Family, getFamily, parseAddress } from '../../../model/address.ts';
import type { Mode, ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { IpvsDestination, Tunnel } from '../../wire/ipvs.ts';

/**
 * The director's own server is a destination on the loopback, by direct routing whatever the service's mode: the packet stays as
 * it is, for VIP and port, and goes to the director itself. Measured: NAT to the loopback is never answered.
 * @param listenerPort - what DR and TUN must use
 * @returns none without a sorry server
 */
export function buildSorryDestinations(
  service: ServiceConfig,
  listenerPort: number,
  tunnel: Tunnel,
): IpvsDestination[] {
  const host = findSorryHost(service);
  if (host === undefined) return [];
  const { address, mode, port } = host;
  return [
    {
      address,
      port: mode === 'nat' ? (port ?? listenerPort) : listenerPort,
      forward: mode,
      weight: 1,
      upperThreshold: 0,
      lowerThreshold: 0,
      tunnel: mode === 'tun' ? tunnel : null,
    },
  ];
}

interface SorryHost {
  readonly address: Address;
  readonly mode: Mode;
  readonly port: number | null;
}

function findSorryHost({ sorry, listen }: ServiceConfig): SorryHost | undefined {
  if (sorry?.kind === 'host') return sorry;
  const [first] = listen;
  const address = sorry === null || first === undefined ? undefined : parseAddress(LOOPBACK[getFamily(first.address)]);
  return address === undefined ? undefined : { address, mode: 'dr', port: null };
}

const LOOPBACK: Readonly<Record<Family, string>> = { 4: '127.0.0.1', 6: '::1' };

/** Whether realservers stay beside it at weight 0, rather than leave. */
export function quiescesRealservers({ sorry }: ServiceConfig): boolean {
  return sorry?.kind === 'host' && sorry.quiesce;
}
