/** The kernel objects of announced VIPs: dummy interfaces with addresses, and the local routes that accept packets. */
import { type Address, getHostPrefix } from '../../model/address.ts';
import { NLM_F_CREATE, NLM_F_EXCL } from '../wire/netlink.ts';
import { decodeAcceptRoute, encodeAcceptRoute, encodeAcceptRouteDump } from '../wire/rtnetlink-accept-route.ts';
import {
  encodeAlias,
  encodeDummy,
  encodeLinkRemoval,
  encodeUp,
  RTM_DELLINK,
  RTM_NEWLINK,
} from '../wire/rtnetlink-link.ts';
import { RTM_GETROUTE } from '../wire/rtnetlink-route.ts';
import { RTM_DELROUTE, RTM_NEWROUTE } from '../wire/rtnetlink-virtual-route.ts';
import type { Addresses } from './addresses.ts';
import type { KernelError } from './kernel-error.ts';
import { NETLINK_ROUTE } from './linux-abi.ts';
import { decodeDump, NetlinkSocket } from './netlink-socket.ts';
import type { Rawio } from './rawio.ts';
import { openAddresses } from './rtnetlink-addresses.ts';

/** Every method throws KernelError. */
export interface AnnouncementNetwork extends Pick<Addresses, 'links' | 'addresses'> {
  createDummy(name: string): void;
  /** Sets the alias of an interface and brings it up. */
  activate(name: string, alias: string): void;
  removeLink(index: number): void;
  /** Adds addresses or renews them. @param validSeconds - null for no expiry */
  addAddresses(device: string, vips: readonly Address[], validSeconds: number | null): void;
  removeAddresses(device: string, vips: readonly Address[]): void;
  /** Makes the host accept packets for exactly these VIPs, with routes that have the given protocol number. */
  setAcceptRoutes(vips: ReadonlySet<Address>, protocol: number): void;
}

export function openAnnouncementNetwork(rawio: Rawio): AnnouncementNetwork {
  const addresses = openAddresses(rawio);
  const socket = new NetlinkSocket(rawio, NETLINK_ROUTE);
  const changeLink = (operation: string, target: string, payload: Uint8Array, flags = 0): void =>
    void socket.request({ type: RTM_NEWLINK, flags, payload }, { operation, target });
  const toTarget = (device: string, address: Address) => ({
    interface: device,
    address,
    prefixLength: getHostPrefix(address),
  });
  return {
    links: () => addresses.links(),
    addresses: () => addresses.addresses(),
    createDummy: (name) => changeLink('create dummy interface', name, encodeDummy(name), NLM_F_CREATE | NLM_F_EXCL),
    activate: (name, alias) => {
      changeLink('set the alias of interface', name, encodeAlias(name, alias));
      changeLink('bring up interface', name, encodeUp(name, true));
    },
    removeLink: (index) => {
      const context = { operation: 'remove interface', target: `with index ${index}` };
      socket.request({ type: RTM_DELLINK, flags: 0, payload: encodeLinkRemoval(index) }, context);
    },
    addAddresses: (device, vips, validSeconds) => {
      const settings = { scope: 'global', label: null, broadcast: null, validSeconds } as const;
      throwFirst(addresses.addAll(vips.map((vip) => ({ ...toTarget(device, vip), ...settings }))));
    },
    removeAddresses: (device, vips) => throwFirst(addresses.removeAll(vips.map((vip) => toTarget(device, vip)))),
    setAcceptRoutes: (vips, protocol) => setAcceptRoutes(socket, vips, protocol),
  };
}

function throwFirst(results: readonly (KernelError | undefined)[]): void {
  const error = results.find((result) => result !== undefined);
  if (error !== undefined) throw error;
}

function setAcceptRoutes(socket: NetlinkSocket, vips: ReadonlySet<Address>, protocol: number): void {
  const present = new Set(
    ([4, 6] as const).flatMap((family) => {
      const request = { type: RTM_GETROUTE, flags: 0, payload: encodeAcceptRouteDump(family, protocol) };
      const dump = decodeDump(socket.dump(request, { operation: 'list local routes', target: '' }));
      return dump.flatMap(({ payload }) => decodeAcceptRoute(payload, family, protocol) ?? []);
    }),
  );
  const change = (type: number, flags: number, operation: string, vip: Address): void =>
    void socket.request({ type, flags, payload: encodeAcceptRoute(vip, protocol) }, { operation, target: vip });
  for (const vip of vips) if (!present.has(vip)) change(RTM_NEWROUTE, NLM_F_CREATE, 'add local route', vip);
  for (const vip of present) if (!vips.has(vip)) change(RTM_DELROUTE, 0, 'remove local route', vip);
}
