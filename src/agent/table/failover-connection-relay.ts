/**
 * Builds the relay for a planned failover. The relay is an IPVS service on the new MASTER. For a limited time, it
 * forwards packets of unknown TCP connections to the previous MASTER. The previous MASTER still knows these connections
 * and keeps the VIPs on its loopback interface.
 *
 * A firewall rule marks the packets that do not open a connection, and a fwmark service has the previous MASTER as its
 * only destination. For connections that are already in the connection table, the kernel ignores the mark. The relay
 * works for DR and TUN only. It cannot work in NAT mode, because the replies pass through the gateway address, which
 * has moved to the new MASTER.
 *
 * Marks belong to a VRRP instance and not to a director, so every possible successor can install the rules in advance.
 * This saves time: on a busy host, running the firewall tools takes seconds, while adding a service takes a
 * millisecond. The early rules do no harm, because a mark has no effect without its service.
 *
 * The service is persistent, so that relayed connections are not synced while `net.ipv4.vs.sync_persist_mode` is 1
 * (net/netfilter/ipvs/ip_vs_sync.c, in_persistence). Synced entries would overwrite the previous MASTER's own entries,
 * which point to the realservers.
 */

import { type Address, commonPrefixLength, getFamily, getHostPrefix } from '../../model/address.ts';
import type { Config, DirectorConfig } from '../../model/config/config.ts';
import type { Listener } from '../../model/config/listen-address-schema.ts';
import { canRelayConnections } from '../../model/config/listeners.ts';
import { LOCAL_DELIVERY_MARK, listPeerForwardedServices } from '../../model/config/local-realservers.ts';
import type { VipConfig } from '../../model/config/schema/vip.ts';
import { getReservedMarks } from '../../model/config/via-vip-probes.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import type { DesiredService } from '../../model/table/desired-table.ts';
import { createDestination, type ServiceEntry, type ServiceId, serviceKey } from '../../model/table/ipvs.ts';
import type { FwmarkRule } from './fwmark-rules.ts';

/** A request to forward the existing connections of a VRRP instance to its previous MASTER, which is still running. */
export interface RelayRequest {
  readonly instance: string;
  /** The name of the director that was MASTER before. */
  readonly director: string;
  /** The source address of the previous MASTER's advertisements. */
  readonly to: Address;
  /** When forwarding to the previous MASTER was requested, in epoch ms. */
  readonly since: number;
}

interface RelayedListener {
  readonly listener: Listener;
  readonly vip: VipConfig;
}

/**
 * Returns the name of the other director that sends the advertisements of instance `name` from the address `source`.
 *
 * The configuration does not contain link-local source addresses. If `source` matches no director, and exactly one
 * other director has no configured source address, that director is returned. This fallback does not apply if `source`
 * belongs to a configured router that lvsctl does not manage.
 */
export function findDirectorBySource(config: Config, self: string, name: string, source: Address): string | undefined {
  const { speakers = [], foreignPeers = [] } = config.instances.find((instance) => instance.name === name) ?? {};
  const others = speakers.filter(({ director }) => director !== self);
  const withoutSource = foreignPeers.includes(source) ? [] : others.filter((candidate) => candidate.source === null);
  const [found, ...more] = [...others.filter((candidate) => candidate.source === source), ...withoutSource];
  return more.length > 0 && found?.source !== source ? undefined : found?.director;
}

/**
 * Returns the firewall rules that mark packets of the named instances for forwarding to the previous MASTER. Install
 * these rules after all other rules, so that their marks take precedence.
 */
export function listRelayMarkRules(config: Config, instances: ReadonlySet<string>): readonly FwmarkRule[] {
  return config.instances
    .filter(({ name, speakers }) => instances.has(name) && speakers.length > 1)
    .flatMap((instance) =>
      listRelayedListeners(config, instance).map(({ listener }) => ({
        ...listener,
        mark: getRelayMark(config, instance),
        midstream: true,
      })),
    );
}

/**
 * Builds the IPVS services that forward connections to the previous MASTER, one per instance and address family. If the
 * VIPs are on several networks, all packets are forwarded over the first network.
 */
export function buildRelayServices(config: Config, requests: readonly RelayRequest[]): readonly DesiredService[] {
  return requests.flatMap((request) => buildServicesForRelay(config, request));
}

/** Whether the VIPs of the instance have any service whose connections can be forwarded to the previous MASTER. */
export function isRelayed(config: Config, request: RelayRequest): boolean {
  return buildServicesForRelay(config, request).length > 0;
}

/** Counts the connections that are being forwarded to the previous MASTER. */
export function countRelayedConnections(
  config: Config,
  request: RelayRequest,
  entries: readonly ServiceEntry[],
): number {
  const keys = new Set(buildServicesForRelay(config, request).map(({ service }) => serviceKey(service.id)));
  return entries
    .filter(({ service }) => keys.has(serviceKey(service.id)))
    .flatMap(({ destinations }) => destinations)
    .reduce((sum, { active }) => sum + active, 0);
}

export function isReservedMark({ ipvs, services }: Config, mark: number): boolean {
  // If no director is also a realserver, the topology may use the local delivery mark for one of its services.
  if (mark === LOCAL_DELIVERY_MARK) return !services.some((service) => service.mark === mark);
  const { first, last } = getReservedMarks(ipvs);
  return mark >= first && mark <= last;
}

/**
 * Returns the firewall mark that a new MASTER uses to forward an instance's existing connections to the old MASTER.
 * These marks come from the end of the agent's reserved range. Health probes that go through the VIP use the rest of
 * the range.
 */
function getRelayMark({ ipvs, instances }: Config, instance: InstanceConfig): number {
  const { first, last } = getReservedMarks(ipvs);
  return Math.max(first, last - instances.indexOf(instance));
}

function buildServicesForRelay(config: Config, request: RelayRequest): DesiredService[] {
  const instance = config.instances.find(({ name }) => name === request.instance);
  const director = config.directors.find(({ name }) => name === request.director);
  if (instance === undefined || director === undefined) return [];
  const destinations = listRelayedListeners(config, instance).flatMap(({ vip }) => findDipForVip(director, vip) ?? []);
  const firsts = new Map(destinations.toReversed().map((address) => [getFamily(address), address]));
  const mark = getRelayMark(config, instance);
  const drainMs = listPeerForwardedServices(config, director.name).length > 0 ? REALSERVER_DRAIN_MS : DRAIN_MS;
  return [...firsts].map(([family, address]) => buildRelayService({ kind: 'mark', mark, family }, address, drainMs));
}

function listRelayedListeners(config: Config, { vips, extraVips }: InstanceConfig): RelayedListener[] {
  return config.services
    .filter(canRelayConnections)
    .flatMap(({ listen }) => listen)
    .filter(({ protocol }) => protocol === 'tcp')
    .flatMap((listener) => {
      const vip = [...vips, ...extraVips].find(({ address }) => address === listener.address);
      return vip === undefined ? [] : [{ listener, vip }];
    });
}

/**
 * Returns the director's own address on the network closest to the VIP. After a planned failover, the new MASTER
 * forwards existing connections to that address. On another network, a strict reverse-path filter would drop the client
 * packets.
 */
function findDipForVip({ dips }: DirectorConfig, vip: VipConfig): Address | undefined {
  const sameFamily = dips.filter(({ address }) => getFamily(address) === getFamily(vip.address));
  const named = sameFamily.filter((dip) => dip.interface === vip.interface);
  const closeness = (address: Address): number => commonPrefixLength(address, vip.address);
  return (named.length > 0 ? named : sameFamily).toSorted((a, b) => closeness(b.address) - closeness(a.address))[0]
    ?.address;
}

/**
 * The persistence timeout of the IPVS service that forwards existing connections to the old MASTER after a planned
 * failover. The exact value is not critical. It is chosen to be longer than any pause within a client request.
 */
const PERSISTENCE_MS = 60_000;
/**
 * The drain timeout of the IPVS service that forwards existing connections to the old MASTER after a planned failover.
 * It is 0, so the service is deleted as soon as forwarding ends. Otherwise the entries of finished connections would
 * stay for minutes. A new connection from the same client port would match such an entry and be sent to the old MASTER,
 * which no longer accepts it.
 */
const DRAIN_MS = 0;
/**
 * The drain timeout of a relay service if the old MASTER is also a realserver. The connection entry of a relayed
 * connection then already has the right destination, so connection sync does not replace it (ip_vs_proc_conn). The
 * entry therefore needs the relay service until its connection ends.
 */
const REALSERVER_DRAIN_MS = 86_400_000;

function buildRelayService(id: ServiceId, destination: Address, drainMs: number): DesiredService {
  return {
    name: `relay to ${destination}`,
    service: {
      id,
      scheduler: 'rr',
      onePacket: false,
      schedulerFallback: false,
      schedulerPort: false,
      persistence: { timeoutMs: PERSISTENCE_MS, prefixLength: getHostPrefix(destination) },
    },
    destinations: [createDestination({ address: destination, port: 0 }, 'dr')],
    removed: [],
    drain: { timeoutMs: drainMs, waitForPersistent: false },
  };
}
