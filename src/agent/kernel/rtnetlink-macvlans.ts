/** Implements {@link Macvlans} with rtnetlink only, so nothing has to be written under /proc. */
import { NLM_F_CREATE, NLM_F_EXCL } from '../wire/netlink.ts';
import {
  encodeAlias,
  encodeIpv4Settings,
  encodeLinkRemoval,
  encodeMacvlan,
  encodeNoIpv6Address,
  encodeUp,
  RTM_DELLINK,
  RTM_NEWLINK,
} from '../wire/rtnetlink-link.ts';
import { KernelError } from './kernel-error.ts';
import { EAFNOSUPPORT, ENODEV, EOPNOTSUPP, NETLINK_ROUTE } from './linux-abi.ts';
import type { Macvlan, Macvlans } from './macvlans.ts';
import { type NetlinkRequest, NetlinkSocket, type RequestContext } from './netlink-socket.ts';
import type { Rawio } from './rawio.ts';

/**
 * Opens a netlink socket and returns the functions that manage macvlan interfaces through that socket.
 * @throws KernelError
 */
export function openMacvlans(rawio: Rawio): Macvlans {
  const socket = new NetlinkSocket(rawio, NETLINK_ROUTE);
  return {
    add: (macvlan) => add(rawio, socket, macvlan),
    setUp: (name, up) => {
      const context = { operation: up ? 'bring up interface' : 'bring down interface', target: name };
      return tryRequest(socket, { type: RTM_NEWLINK, flags: 0, payload: encodeUp(name, up) }, context);
    },
    remove: (index) => remove(socket, index),
    close: () => socket.close(),
  };
}

/**
 * Creates a macvlan interface, and then configures it in separate requests. There are two reasons for this order. Only
 * a successful creation proves that no other program owns the interface name. Also, the kernel accepts the other
 * settings only for an existing interface (net/core/rtnetlink.c: compare rtnl_newlink_create with do_setlink).
 */
function add(rawio: Rawio, socket: NetlinkSocket, macvlan: Macvlan): KernelError | undefined {
  const { name, base, mac } = macvlan;
  const context: RequestContext = { operation: 'create interface', target: `${name} on ${base}` };
  const baseIndex = rawio.ifIndex(base);
  if (baseIndex < 0) return new KernelError({ ...context, errno: -baseIndex, detail: 'no such interface' });
  const payload = encodeMacvlan({ name, baseIndex, mac });
  const createError = tryRequest(socket, { type: RTM_NEWLINK, flags: NLM_F_CREATE | NLM_F_EXCL, payload }, context);
  if (createError !== undefined) return explainCreateError(createError, context);
  const configureError = configure(socket, macvlan, context);
  if (configureError !== undefined) remove(socket, rawio.ifIndex(name));
  return configureError;
}

function configure(
  socket: NetlinkSocket,
  { name, alias, ipv4 }: Macvlan,
  context: RequestContext,
): KernelError | undefined {
  const change = (payload: Uint8Array): NetlinkRequest => ({ type: RTM_NEWLINK, flags: 0, payload });
  const aliasError = tryRequest(socket, change(encodeAlias(name, alias)), context);
  if (aliasError !== undefined) return aliasError;
  const ipv4Error = tryRequest(socket, change(encodeIpv4Settings(name, ipv4)), context);
  if (ipv4Error !== undefined) return ipv4Error;
  const ipv6Error = tryRequest(socket, change(encodeNoIpv6Address(name)), context);
  // EAFNOSUPPORT means that IPv6 is disabled in the kernel or on this interface.
  return ipv6Error?.errno === EAFNOSUPPORT ? undefined : ipv6Error;
}

function remove(socket: NetlinkSocket, index: number): KernelError | undefined {
  const context = { operation: 'remove interface', target: `with index ${index}` };
  const error = tryRequest(socket, { type: RTM_DELLINK, flags: 0, payload: encodeLinkRemoval(index) }, context);
  return error?.errno === ENODEV ? undefined : error;
}

function explainCreateError(error: KernelError, context: RequestContext): KernelError {
  if (error.errno !== EOPNOTSUPP) return error;
  return new KernelError({ ...context, errno: EOPNOTSUPP, detail: 'the kernel does not support macvlan' });
}

function tryRequest(socket: NetlinkSocket, request: NetlinkRequest, context: RequestContext): KernelError | undefined {
  try {
    socket.request(request, context);
    return undefined;
  } catch (error) {
    if (error instanceof KernelError) return error;
    throw error;
  }
}
