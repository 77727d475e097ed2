/**
 * Plans local delivery on a director that is also a realserver. Does no I/O.
 *
 * IPVS would schedule a packet that another director has forwarded like a client's packet, and could send it back.
 * Firewall rules therefore mark the packets that come from another director's MAC address or from a tunnel. The mark
 * selects an IPVS service whose only destination is this host, because the kernel looks up marks before addresses
 * (ip_vs_service_find in net/netfilter/ipvs/ip_vs_ctl.c).
 *
 * The rules and the service are the same in every VRRP state. They are therefore right while both directors hold the
 * VIP during a hand-over, with two MASTERs, and while the agent is not running. The sysctl backup_only fails in
 * all three cases. The service also gives this host an entry for each connection that it serves. After a takeover, it
 * never relays such a connection to the previous MASTER, which would send the packets back.
 */

import { type Address, getFamily } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import {
  getTunnelDevice,
  LOCAL_DELIVERY_MARK,
  listPeerForwardedServices,
} from '../../model/config/local-realservers.ts';
import type { DesiredService } from '../../model/table/desired-table.ts';
import { createDestination, type ServiceEntry } from '../../model/table/ipvs.ts';
import type { FwmarkRule } from './fwmark-rules.ts';
import type { InstanceRole } from './inactive-master-only-services.ts';

/** A VIP and port on which this host serves requests that other directors forward. */
export interface LocalListener extends Pick<FwmarkRule, 'address' | 'protocol' | 'port' | 'lastPort'> {
  readonly rip: Address;
  /** The device on which the requests arrive in TUN mode, otherwise null. */
  readonly tunnelDevice: string | null;
  readonly drainTimeoutMs: number;
  readonly onlyWhenMaster: boolean;
}

export function listLocalListeners(config: Config, self: string): LocalListener[] {
  return listPeerForwardedServices(config, self).flatMap((service) => {
    const own = service.realservers.find(({ name }) => name === self);
    if (own === undefined || service.mode === 'nat') return [];
    return service.listen.map((listener) => ({
      ...listener,
      rip: own.address,
      tunnelDevice: service.mode === 'tun' ? getTunnelDevice(service, listener.address) : null,
      drainTimeoutMs: service.drain.timeoutMs,
      onlyWhenMaster: service.onlyWhenMaster,
    }));
  });
}

/** Lists the addresses of the other directors, including the VRRP peers that lvsctl does not manage. */
export function listPeerAddresses({ directors, realservers, instances }: Config, self: string): Address[] {
  const peers = directors.filter(({ name }) => name !== self);
  const addresses = [
    ...peers.flatMap(({ dips }) => dips.map(({ address }) => address)),
    ...realservers.filter(({ name }) => peers.some((peer) => peer.name === name)).flatMap(({ rips }) => rips),
    ...instances.flatMap(({ foreignPeers }) => foreignPeers),
  ];
  return [...new Set(addresses)];
}

/**
 * Returns the firewall rules for local delivery. Install them after all other rules, so that their mark wins. A TUN
 * service needs the MAC rules too, because the relay of a planned failover does not use the tunnel.
 */
export function listLocalDeliveryRules(listeners: readonly LocalListener[], macs: readonly string[]): FwmarkRule[] {
  const rules = listeners.flatMap(({ address, protocol, port, lastPort, tunnelDevice }): FwmarkRule[] => {
    const rule = { address, protocol, port, ...(lastPort !== undefined && { lastPort }), mark: LOCAL_DELIVERY_MARK };
    return [
      ...macs.map((sourceMac) => ({ ...rule, sourceMac })),
      ...(tunnelDevice === null ? [] : [{ ...rule, inputDevice: tunnelDevice }]),
    ];
  });
  return [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
}

/**
 * Builds one IPVS service for each address family. Its destination is the RIP and not the loopback address, so that
 * its connection entries agree with those that connection sync brings from the other directors.
 */
export function buildLocalDeliveryServices(listeners: readonly LocalListener[]): DesiredService[] {
  const rips = new Map(listeners.map(({ rip }) => [getFamily(rip), rip]));
  return [...rips].map(([family, address]) => ({
    name: `local delivery to ${address}`,
    service: {
      id: { kind: 'mark', mark: LOCAL_DELIVERY_MARK, family },
      scheduler: 'rr',
      onePacket: false,
      schedulerFallback: false,
      schedulerPort: false,
      persistence: null,
    },
    // The weight ignores health checks and drains, because the forwarding director has already made its choice.
    destinations: [createDestination({ address, port: 0 }, 'dr')],
    removed: [],
    drain: { timeoutMs: 0, waitForPersistent: false },
  }));
}

/** Counts the open connections that other directors have forwarded to this host. Undefined without local delivery. */
export function countDeliveredConnections(entries: readonly ServiceEntry[]): number | undefined {
  const found = entries.filter(({ service: { id } }) => id.kind === 'mark' && id.mark === LOCAL_DELIVERY_MARK);
  if (found.length === 0) return undefined;
  return found.flatMap(({ destinations }) => destinations).reduce((sum, { active }) => sum + active, 0);
}

/**
 * With these values, IPVS syncs only the closing of a connection (ip_vs_sync_conn_needed in ip_vs_sync.c). Both
 * directors see the packets of a forwarded connection. If both synced the state ESTABLISHED, a late message could
 * reopen the closed entry, and the closed connection would be counted for the whole TCP timeout.
 */
const SYNC_ONLY_CLOSING = { 'net.ipv4.vs.sync_threshold': '0 0', 'net.ipv4.vs.sync_refresh_period': '0' };

/**
 * A director that stops being MASTER deletes its `only_when_master` services. It may still serve connections that it
 * scheduled to its own realserver. Without this sysctl, the kernel would drop the packets of those connections.
 */
const FORGET_DELETED_DESTINATIONS = { 'net.ipv4.vs.expire_nodest_conn': '1' };

/** Returns the sysctls that local delivery needs while this director schedules no client traffic. */
export function buildLocalDeliverySysctls(
  listeners: readonly LocalListener[],
  roles: readonly InstanceRole[],
  hasStaticVips: boolean,
): Readonly<Record<string, string>> {
  const isScheduling =
    hasStaticVips || roles.some(({ state, lameDuckUntil }) => state === 'MASTER' || lameDuckUntil !== undefined);
  if (listeners.length === 0 || isScheduling) return {};
  return {
    ...SYNC_ONLY_CLOSING,
    ...(listeners.some(({ onlyWhenMaster }) => onlyWhenMaster) ? FORGET_DELETED_DESTINATIONS : {}),
  };
}
