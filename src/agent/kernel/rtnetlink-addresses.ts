/** Implements {@link Addresses} with rtnetlink. */
import { getFamily } from '../../model/address.ts';
import { MalformedError } from '../wire/byte-cursor.ts';
import { type NetlinkMessage, NLM_F_CREATE, NLM_F_REPLACE } from '../wire/netlink.ts';
import {
  type AddressMessage,
  decodeAddress,
  encodeAddress,
  encodeAddressDump,
  RTM_DELADDR,
  RTM_GETADDR,
  RTM_NEWADDR,
} from '../wire/rtnetlink-address.ts';
import { decodeLink, encodeLinkDump, RTM_DELLINK, RTM_GETLINK, RTM_NEWLINK } from '../wire/rtnetlink-link.ts';
import { decodeLocalRoute, encodeLocalRouteDump, RTM_GETROUTE } from '../wire/rtnetlink-route.ts';
import type { AddressEvents, Addresses, AddressRequest, KernelAddress, Link } from './addresses.ts';
import { KernelError } from './kernel-error.ts';
import { EADDRNOTAVAIL, ENODEV, NETLINK_ROUTE } from './linux-abi.ts';
import { ADDRESS_EVENTS, watchNetlink } from './netlink-events.ts';
import { decodeDump, NetlinkSocket, type RequestContext } from './netlink-socket.ts';
import type { Rawio } from './rawio.ts';

/**
 * Opens a netlink socket and returns the functions that manage the host's addresses through that socket.
 * @throws KernelError
 */
export function openAddresses(rawio: Rawio): Addresses {
  const socket = new NetlinkSocket(rawio, NETLINK_ROUTE);
  const watches = new Set<() => void>();
  return {
    links: () =>
      decodeDump(
        socket.dump(
          { type: RTM_GETLINK, flags: 0, payload: encodeLinkDump() },
          { operation: 'list interfaces', target: '' },
        ),
      )
        .filter(({ type }) => type === RTM_NEWLINK)
        .map(({ payload }) => decodeLink(payload)),
    addresses: () => listAddresses(socket),
    add: (request) => add(rawio, socket, request),
    awaitUsable: (added) => awaitUsable(socket, added),
    remove: (target) => remove(rawio, socket, target),
    watch: (events) => {
      const stop = watchNetlink(rawio, ADDRESS_EVENTS, {
        onMessage: (message) => dispatch(message, events),
        onLost: () => events.onLost(),
      });
      watches.add(stop);
      return () => {
        watches.delete(stop);
        stop();
      };
    },
    close: () => {
      for (const stop of watches) stop();
      watches.clear();
      socket.close();
    },
  };
}

function listAddresses(socket: NetlinkSocket): KernelAddress[] {
  return decodeDump(
    socket.dump(
      { type: RTM_GETADDR, flags: 0, payload: encodeAddressDump() },
      { operation: 'list addresses', target: '' },
    ),
  )
    .filter(({ type }) => type === RTM_NEWADDR)
    .map(({ payload }) => toKernelAddress(decodeAddress(payload)));
}

/**
 * How many times to sleep while waiting for the kernel to activate new IPv6 addresses. The limit counts sleeps and not
 * elapsed time. If the host is a VM that gets paused, a time limit could expire before the kernel has had a chance to
 * run.
 */
const MAX_SLEEPS = 50;
const SLEEP_MS = 1;
/**
 * A shared memory cell that is used only for sleeping. Nothing calls Atomics.notify on the cell, so Atomics.wait blocks
 * until its timeout.
 */
const SLEEP_CELL = new Int32Array(new SharedArrayBuffer(4));

function awaitUsable(socket: NetlinkSocket, added: readonly Pick<AddressRequest, 'address'>[]): boolean {
  const awaited = new Set(added.map(({ address }) => address).filter((address) => getFamily(address) === 6));
  if (awaited.size === 0) return true;
  try {
    const present = listAddresses(socket).filter(({ address }) => awaited.has(address));
    for (let sleeps = 0; !haveLocalRoutes(socket, present); sleeps += 1) {
      if (sleeps === MAX_SLEEPS) return false;
      Atomics.wait(SLEEP_CELL, 0, 0, SLEEP_MS);
    }
    return true;
  } catch (error) {
    if (error instanceof KernelError) return false;
    throw error;
  }
}

/**
 * Whether the kernel has a local route for each address. The address flags do not show this, because an address without
 * duplicate address detection is never tentative.
 */
function haveLocalRoutes(socket: NetlinkSocket, addresses: readonly KernelAddress[]): boolean {
  const request = { type: RTM_GETROUTE, flags: 0, payload: encodeLocalRouteDump() };
  const dump = socket.dump(request, { operation: 'list local routes', target: '' });
  const routes = decodeDump(dump).flatMap(({ payload }) => decodeLocalRoute(payload) ?? []);
  return addresses.every((added) =>
    routes.some(({ address, ifindex }) => address === added.address && ifindex === added.ifindex),
  );
}

/**
 * Converts a netlink address message, changing its timestamps from centiseconds to milliseconds. The kernel's
 * timestamps count from boot, like CLOCK_MONOTONIC.
 */
function toKernelAddress({ createdCs, updatedCs, ...rest }: AddressMessage): KernelAddress {
  return { ...rest, createdAtMs: createdCs * 10, refreshedAtMs: updatedCs * 10 };
}

function add(rawio: Rawio, socket: NetlinkSocket, request: AddressRequest): KernelError | undefined {
  const payload = (ifindex: number): Uint8Array => encodeAddress({ ...request, ifindex });
  const flags = NLM_F_CREATE | NLM_F_REPLACE;
  return tryCommand(rawio, socket, request, 'add address', { type: RTM_NEWADDR, flags, payload });
}

function remove(
  rawio: Rawio,
  socket: NetlinkSocket,
  target: Pick<AddressRequest, 'interface' | 'address' | 'prefixLength'>,
): KernelError | undefined {
  const payload = (ifindex: number): Uint8Array =>
    encodeAddress({ ...target, ifindex, scope: 'global', label: null, broadcast: null, validSeconds: null });
  const error = tryCommand(rawio, socket, target, 'remove address', { type: RTM_DELADDR, flags: 0, payload });
  return error?.errno === EADDRNOTAVAIL || error?.errno === ENODEV ? undefined : error;
}

interface AddressCommand {
  readonly type: number;
  readonly flags: number;
  readonly payload: (ifindex: number) => Uint8Array;
}

function tryCommand(
  rawio: Rawio,
  socket: NetlinkSocket,
  target: Pick<AddressRequest, 'interface' | 'address' | 'prefixLength'>,
  operation: string,
  command: AddressCommand,
): KernelError | undefined {
  const context: RequestContext = {
    operation,
    target: `${target.address}/${target.prefixLength} dev ${target.interface}`,
  };
  const ifindex = rawio.ifIndex(target.interface);
  if (ifindex < 0) return new KernelError({ ...context, errno: -ifindex, detail: 'no such interface' });
  try {
    socket.request({ type: command.type, flags: command.flags, payload: command.payload(ifindex) }, context);
    return undefined;
  } catch (error) {
    if (error instanceof KernelError) return error;
    throw error;
  }
}

function dispatch({ type, payload }: NetlinkMessage, events: AddressEvents): void {
  try {
    if (type === RTM_NEWLINK || type === RTM_DELLINK) {
      const link: Link = decodeLink(payload);
      events.onLink(link, type === RTM_NEWLINK ? 'new' : 'deleted');
    } else if (type === RTM_NEWADDR || type === RTM_DELADDR) {
      const address = toKernelAddress(decodeAddress(payload));
      events.onAddress(address, type === RTM_NEWADDR ? 'new' : 'deleted');
    }
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    events.onLost();
  }
}
