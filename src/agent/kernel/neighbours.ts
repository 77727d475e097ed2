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
 * Returns the MAC address of each of these addresses that is on-link.
 * @param needsAnswer - leaves out a host that is heard, but does not hear this one. Call about once a second.
 * @throws KernelError
 */
export type ResolveMacs = (
  addresses: readonly Address[],
  needsAnswer?: boolean,
) => Promise<ReadonlyMap<Address, string>>;

/** The discard service (RFC 863). The datagram only has to make the kernel resolve its destination. */
const DISCARD_PORT = 9;
const RETRIES = 3;
const RETRY_MS = 100;
/** By default, the kernel gives up after three probes, one each second. */
const PROBING_MS = 3_000;

/** Since when the kernel has asked a host in vain, and when that was last read. */
export type Unanswered = ReadonlyMap<Address, { readonly sinceMs: number; readonly readMs: number }>;

/** Only a confirmation counts as an answer, because each ARP request from a host makes its failed entry stale again. */
export function trackUnanswered(
  before: Unanswered,
  states: readonly (readonly [Address, Neighbour['state'] | undefined])[],
  nowMs: number,
): Unanswered {
  return new Map(
    states.flatMap(([address, state]) => {
      const last = before.get(address);
      const sinceMs = last !== undefined && nowMs - last.readMs < PROBING_MS ? last.sinceMs : undefined;
      const isAsked = state === undefined || state === 'probe' || (state !== 'confirmed' && sinceMs !== undefined);
      return isAsked ? [[address, { sinceMs: sinceMs ?? nowMs, readMs: nowMs }]] : [];
    }),
  );
}

export function createMacResolver(rawio: Rawio): ResolveMacs {
  let socket: NetlinkSocket | undefined;
  let unanswered: Unanswered = new Map();
  return async (addresses, needsAnswer) => {
    socket ??= new NetlinkSocket(rawio, NETLINK_ROUTE);
    let known = readNeighbours(socket, addresses);
    await Promise.all(
      addresses.filter((address) => (known.get(address)?.state ?? 'stale') === 'stale').map(sendEmptyDatagram),
    );
    for (let retry = 0; retry < RETRIES && addresses.some((address) => !known.has(address)); retry++) {
      await pause(RETRY_MS);
      known = readNeighbours(socket, addresses);
    }
    const macs = new Map([...known].map(([address, { mac }]) => [address, mac]));
    if (!needsAnswer) return macs;
    const nowMs = performance.now();
    const states = addresses.map((address) => [address, known.get(address)?.state] as const);
    unanswered = trackUnanswered(unanswered, states, nowMs);
    for (const [address, { sinceMs }] of unanswered) if (nowMs - sinceMs >= PROBING_MS) macs.delete(address);
    return macs;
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
