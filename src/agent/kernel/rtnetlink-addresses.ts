/** Implements {@link Addresses} with rtnetlink. */
import { getFamily } from '../../model/address.ts';
import { MalformedError } from '../wire/byte-cursor.ts';
import { type Acknowledgement, type NetlinkMessage, NLM_F_CREATE, NLM_F_REPLACE } from '../wire/netlink.ts';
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
import type { AddressEvents, Addresses, AddressRequest, AddressTarget, KernelAddress, Link } from './addresses.ts';
import { KernelError } from './kernel-error.ts';
import { EADDRNOTAVAIL, ENODEV, NETLINK_ROUTE } from './linux-abi.ts';
import { ADDRESS_EVENTS, watchNetlink } from './netlink-events.ts';
import { decodeDump, type NetlinkRequest, NetlinkSocket } from './netlink-socket.ts';
import type { Rawio } from './rawio.ts';

/**
 * Opens a netlink socket and returns the functions that manage the host's addresses through that socket.
 * @throws KernelError
 */
export function openAddresses(rawio: Rawio): Addresses {
  const socket = new NetlinkSocket(rawio, NETLINK_ROUTE);
  // All watchers share one subscription, because the kernel copies each event to every subscribed socket.
  const watchers = new Set<AddressEvents>();
  const all = combineWatchers(watchers);
  let unsubscribe: (() => void) | undefined;
  const stopIfUnused = (): void => {
    if (watchers.size > 0) return;
    unsubscribe?.();
    unsubscribe = undefined;
  };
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
    addAll: (requests) => sendBatches(rawio, socket, ADD, requests),
    awaitUsable: (added) => awaitUsable(socket, added),
    removeAll: (targets) => removeAll(rawio, socket, targets),
    watch: (events) => {
      unsubscribe ??= watchNetlink(rawio, ADDRESS_EVENTS, {
        onMessage: (message) => dispatch(message, all),
        onLost: all.onLost,
      });
      watchers.add(events);
      return () => {
        watchers.delete(events);
        stopIfUnused();
      };
    },
    close: () => {
      watchers.clear();
      stopIfUnused();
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
  const present = new Set(routes.map(({ address, ifindex }) => `${ifindex} ${address}`));
  return addresses.every(({ address, ifindex }) => present.has(`${ifindex} ${address}`));
}

/**
 * Converts a netlink address message, changing its timestamps from centiseconds to milliseconds. The kernel's
 * timestamps count from boot, like CLOCK_MONOTONIC.
 */
function toKernelAddress({ createdCs, updatedCs, ...rest }: AddressMessage): KernelAddress {
  return { ...rest, createdAtMs: createdCs * 10, refreshedAtMs: updatedCs * 10 };
}

interface AddressCommand {
  readonly operation: string;
  readonly type: number;
  readonly flags: number;
}

const ADD: AddressCommand = { operation: 'add address', type: RTM_NEWADDR, flags: NLM_F_CREATE | NLM_F_REPLACE };
const REMOVE: AddressCommand = { operation: 'remove address', type: RTM_DELADDR, flags: 0 };
/** A request has at most 100 bytes, and a batch must fit in the socket's default send buffer. */
const MAX_BATCH_SIZE = 256;

function removeAll(
  rawio: Rawio,
  socket: NetlinkSocket,
  targets: readonly AddressTarget[],
): (KernelError | undefined)[] {
  const requests = targets.map(
    (target): AddressRequest => ({ ...target, scope: 'global', label: null, broadcast: null, validSeconds: null }),
  );
  return sendBatches(rawio, socket, REMOVE, requests).map((error) =>
    error?.errno === EADDRNOTAVAIL || error?.errno === ENODEV ? undefined : error,
  );
}

function sendBatches(
  rawio: Rawio,
  socket: NetlinkSocket,
  command: AddressCommand,
  requests: readonly AddressRequest[],
): (KernelError | undefined)[] {
  const { operation, type, flags } = command;
  const names = new Set(requests.map((request) => request.interface));
  const indexes = new Map([...names].map((name) => [name, rawio.ifIndex(name)]));
  const getIndex = (request: AddressRequest): number => indexes.get(request.interface) ?? -ENODEV;
  const errors = new Map<AddressRequest, KernelError>();
  const fail = (request: AddressRequest, errno: number, detail: string | undefined): void => {
    const target = `${request.address}/${request.prefixLength} dev ${request.interface}`;
    if (errno !== 0) errors.set(request, new KernelError({ operation, target, errno, detail }));
  };
  for (const request of requests) if (getIndex(request) < 0) fail(request, -getIndex(request), 'no such interface');
  const valid = requests.filter((request) => !errors.has(request));
  for (let start = 0; start < valid.length; start += MAX_BATCH_SIZE) {
    const batch = valid.slice(start, start + MAX_BATCH_SIZE);
    const messages = batch.map((request) => ({
      type,
      flags,
      payload: encodeAddress({ ...request, ifindex: getIndex(request) }),
    }));
    const results = tryBatch(socket, messages, operation);
    for (const [at, request] of batch.entries()) fail(request, results[at]?.errno ?? 0, results[at]?.text);
  }
  return requests.map((request) => errors.get(request));
}

/** If the socket itself fails, that error is the result of every request. */
function tryBatch(socket: NetlinkSocket, messages: readonly NetlinkRequest[], operation: string): Acknowledgement[] {
  try {
    return socket.batch(messages, { operation, target: '' });
  } catch (error) {
    if (!(error instanceof KernelError)) throw error;
    return messages.map(() => ({ errno: error.errno, text: undefined }));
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

function combineWatchers(watchers: ReadonlySet<AddressEvents>): AddressEvents {
  return {
    onLink: (link, change) => {
      for (const watcher of watchers) watcher.onLink(link, change);
    },
    onAddress: (address, change) => {
      for (const watcher of watchers) watcher.onAddress(address, change);
    },
    onLost: () => {
      for (const watcher of watchers) watcher.onLost();
    },
  };
}
