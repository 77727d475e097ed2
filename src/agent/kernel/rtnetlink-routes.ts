/** Adds and removes the routes of VRRP instances with rtnetlink. The routes of other programs are never changed. */
import { formatRoute, type RouteConfig } from '../../model/route.ts';
import { NLM_F_CREATE } from '../wire/netlink.ts';
import { RTM_GETROUTE } from '../wire/rtnetlink-route.ts';
import {
  decodeOwnRoutes,
  encodeOwnRouteDump,
  encodeRoute,
  isSameRoute,
  type RouteMessage,
  RTM_DELROUTE,
  RTM_NEWROUTE,
} from '../wire/rtnetlink-virtual-route.ts';
import { KernelError } from './kernel-error.ts';
import { EEXIST, ENODEV, ESRCH, NETLINK_ROUTE } from './linux-abi.ts';
import { decodeDump, NetlinkSocket } from './netlink-socket.ts';
import type { Rawio } from './rawio.ts';

export interface Routes {
  /** Adds a route, unless the kernel has it. Another route to the same destination stays in the table. */
  add(route: RouteConfig): 'added' | 'present' | KernelError;
  /** Removes all routes of the agent except the wanted ones, also those of an earlier process. Returns the errors. */
  removeOthers(wanted: readonly RouteConfig[]): KernelError[];
}

/** @throws KernelError */
export function openRoutes(rawio: Rawio): Routes {
  const socket = new NetlinkSocket(rawio, NETLINK_ROUTE);
  const toMessage = (route: RouteConfig): RouteMessage =>
    route.interface === undefined ? route : { ...route, ifindex: rawio.ifIndex(route.interface) };
  return {
    add: (route) => {
      const context = { operation: 'add route', target: formatRoute(route) };
      const message = toMessage(route);
      if ((message.ifindex ?? 0) < 0)
        return new KernelError({ ...context, errno: ENODEV, detail: 'no such interface' });
      // Without NLM_F_EXCL and NLM_F_REPLACE, the kernel answers EEXIST only if it has exactly this route.
      const request = { type: RTM_NEWROUTE, flags: NLM_F_CREATE, payload: encodeRoute(message) };
      const result = catchKernelError(() => socket.request(request, context));
      if (!(result instanceof KernelError)) return 'added';
      return result.errno === EEXIST ? 'present' : result;
    },
    removeOthers: (wanted) => {
      const kept = Map.groupBy(wanted.map(toMessage), ({ destination }) => destination);
      const found = catchKernelError(() => listOwnRoutes(socket));
      if (found instanceof KernelError) return [found];
      const obsolete = found.filter(
        (route) => !kept.get(route.destination)?.some((other) => isSameRoute(route, other)),
      );
      return obsolete.flatMap((route) => removeRoute(socket, route) ?? []);
    },
  };
}

function listOwnRoutes(socket: NetlinkSocket): RouteMessage[] {
  return ([4, 6] as const).flatMap((family) => {
    const request = { type: RTM_GETROUTE, flags: 0, payload: encodeOwnRouteDump(family) };
    const dump = socket.dump(request, { operation: 'list routes', target: '' });
    return decodeDump(dump).flatMap(({ payload }) => decodeOwnRoutes(payload, family));
  });
}

function removeRoute(socket: NetlinkSocket, route: RouteMessage): KernelError | undefined {
  const request = { type: RTM_DELROUTE, flags: 0, payload: encodeRoute(route) };
  const context = { operation: 'remove route', target: formatRoute(route) };
  const result = catchKernelError(() => socket.request(request, context));
  return result instanceof KernelError && result.errno !== ESRCH ? result : undefined;
}

function catchKernelError<Result>(run: () => Result): Result | KernelError {
  try {
    return run();
  } catch (error) {
    if (error instanceof KernelError) return error;
    throw error;
  }
}
