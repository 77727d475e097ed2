/** Finds out whether this host accepts packets for an address that another program manages. */
import { networkInterfaces } from 'node:os';
import { type Address, parseAddress } from '../../model/address.ts';
import { RTM_GETROUTE } from '../wire/rtnetlink-route.ts';
import { encodeRouteLookup, isLocalRoute } from '../wire/rtnetlink-route-lookup.ts';
import { KernelError } from './kernel-error.ts';
import { NETLINK_ROUTE } from './linux-abi.ts';
import { NetlinkSocket } from './netlink-socket.ts';
import { loadRawio } from './rawio.ts';

/** Opened on first use, because most clusters have no external VIPs. */
let socket: NetlinkSocket | undefined;

/**
 * Returns the interface of each address that the host has. An address that is local only through a route, as some cloud
 * agents configure it, counts as an address of lo.
 * @throws Error if the kernel cannot be queried
 */
export function findLocalInterfaces(addresses: readonly Address[]): ReadonlyMap<Address, string> {
  const assigned = listAddresses();
  return new Map(
    addresses.flatMap((address): [Address, string][] => {
      const devices = assigned.filter((own) => own.address === address).map(({ device }) => device);
      if (devices.length === 0 && !hasLocalRoute(address)) return [];
      return [[address, devices.find((device) => device !== 'lo') ?? 'lo']];
    }),
  );
}

export function listAddresses(): { address: Address; device: string }[] {
  // Node.js lists an address with a label, such as eth0:1, under that label.
  return Object.entries(networkInterfaces()).flatMap(([label, own = []]) =>
    own
      .flatMap(({ address }) => parseAddress(address) ?? [])
      .map((address) => ({ address, device: label.replace(/:.*/, '') })),
  );
}

function hasLocalRoute(address: Address): boolean {
  socket ??= new NetlinkSocket(loadRawio(), NETLINK_ROUTE);
  try {
    const request = { type: RTM_GETROUTE, flags: 0, payload: encodeRouteLookup(address) };
    const reply = socket.request(request, { operation: 'look up route', target: address });
    return reply !== undefined && isLocalRoute(reply.payload);
  } catch (error) {
    // The kernel answers with an error if it has no route, or if the route rejects packets.
    if (error instanceof KernelError) return false;
    throw error;
  }
}
