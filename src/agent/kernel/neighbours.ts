/** Finds the MAC addresses of hosts on the local networks, through the kernel's ARP and NDP tables. */
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { type Address, getFamily } from '../../model/address.ts';
import { decodeNeighbour, encodeNeighbourDump, type Neighbour, RTM_GETNEIGH } from '../wire/rtnetlink-neighbour.ts';
import { NETLINK_ROUTE } from './linux-abi.ts';
import { decodeDump, NetlinkSocket } from './netlink-socket.ts';
import type { Rawio } from './rawio.ts';

/**
 * Returns the MAC address of each of these addresses that is on-link and answers.
 * @throws KernelError
 */
export type ResolveMacs = (addresses: readonly Address[]) => Promise<ReadonlyMap<Address, string>>;

/** The discard service (RFC 863). The datagram only has to make the kernel resolve its destination. */
const DISCARD_PORT = 9;
const RETRIES = 3;
const RETRY_MS = 100;

export function createMacResolver(rawio: Rawio): ResolveMacs {
  let socket: NetlinkSocket | undefined;
  return async (addresses) => {
    socket ??= new NetlinkSocket(rawio, NETLINK_ROUTE);
    let known = readNeighbours(socket, addresses);
    await Promise.all(addresses.filter((address) => known.get(address)?.isStale ?? true).map(sendEmptyDatagram));
    for (let retry = 0; retry < RETRIES && addresses.some((address) => !known.has(address)); retry++) {
      await pause(RETRY_MS);
      known = readNeighbours(socket, addresses);
    }
    return new Map([...known].map(([address, { mac }]) => [address, mac]));
  };
}

/** Whether the kernel knows the MAC address of any host on an interface. False if that cannot be read. */
export type HasNeighbours = (device: string) => boolean;

export function createNeighbourCheck(rawio: Rawio): HasNeighbours {
  let socket: NetlinkSocket | undefined;
  return (device) => {
    try {
      socket ??= new NetlinkSocket(rawio, NETLINK_ROUTE);
      const index = Number(readFileSync(`/sys/class/net/${device}/ifindex`, 'latin1'));
      return listNeighbours(socket).some(({ interfaceIndex }) => interfaceIndex === index);
    } catch {
      return false;
    }
  };
}

function readNeighbours(socket: NetlinkSocket, addresses: readonly Address[]): ReadonlyMap<Address, Neighbour> {
  const found = listNeighbours(socket).filter(({ address }) => addresses.includes(address));
  return new Map(found.map((neighbour) => [neighbour.address, neighbour]));
}

function listNeighbours(socket: NetlinkSocket): Neighbour[] {
  const request = { type: RTM_GETNEIGH, flags: 0, payload: encodeNeighbourDump() };
  return decodeDump(socket.dump(request, { operation: 'list neighbours', target: '' })).flatMap(
    ({ payload }) => decodeNeighbour(payload) ?? [],
  );
}

/** Never rejects: an address without a route simply stays unresolved. */
function sendEmptyDatagram(address: Address): Promise<void> {
  return new Promise((resolve) => {
    const socket = createSocket(getFamily(address) === 4 ? 'udp4' : 'udp6');
    const finish = (): void => void socket.close(resolve);
    socket.once('error', finish).send('', DISCARD_PORT, address, finish);
  });
}
