/**
 * Builds the relay for a planned failover. The relay is an IPVS service on the new MASTER that, for a limited time,
 * forwards packets of unknown TCP connections to the previous MASTER. The previous MASTER still knows these connections
 * and keeps the VIPs on its loopback interface.
 *
 * A firewall rule marks the packets that do not open a connection, and a fwmark service has the previous MASTER as its
 * only destination. For connections that are already in the connection table, the kernel ignores the mark. This works
 * for DR and TUN only. In NAT mode the replies pass through the gateway address, which has moved to the new MASTER.
 *
 * Marks belong to a VRRP instance and not to a director, so every possible successor can install the rules in advance.
 * On a busy host, running the firewall tools takes seconds, while adding a service takes a millisecond. A mark has no
 * effect without its service.
 *
 * The service is persistent. With `net.ipv4.vs.sync_persist_mode` set to 1, relayed connections are then not synced
 * (net/netfilter/ipvs/ip_vs_sync.c, in_persistence). Synced entries would overwrite the previous MASTER's own entries,
 * which point to the realservers.
 */

import { type Address, commonPrefixLength, getFamily, getHostPrefix } from '../../../model/address.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import type { Listener } from '../../../model/config/listener.ts';
import { getReservedMarks } from '../../../model/config/via-vip-probes.ts';
import type { InstanceConfig, VipConfig } from '../../../model/config/vrrp-instance.ts';
import { type ServiceEntry, type ServiceId, serviceKey } from '../../wire/ipvs.ts';
import type { DesiredService } from './desired-table.ts';
import type { FwmarkRule } from './fwmark-rules.ts';

/** A VRRP instance that was taken over from a director that is still running. */
export interface RelayRequest {
  readonly instance: string;
  /** The previous MASTER. */
  readonly director: string;
  /** The source address of the previous MASTER's advertisements. */
  readonly to: Address;
  /** Epoch ms. */
  readonly since: number;
}

interface RelayedListener {
  readonly listener: Listener;
  readonly vip: VipConfig;
}

/**
 * Finds the director that sends advertisements from `source`. Link-local source addresses are not in the configuration.
 * An unknown address therefore matches only if exactly one other director has no configured source, and the address
 * does not belong to a router that lvsctl does not manage.
 */
export function findDirectorBySource(config: Config, self: string, name: string, source: Address): string | undefined {
  const { speakers = [], foreignPeers = [] } = config.instances.find((instance) => instance.name === name) ?? {};
  const others = speakers.filter(({ director }) => director !== self);
  const unnamed = foreignPeers.includes(source) ? [] : others.filter((candidate) => candidate.source === null);
  const [found, ...more] = [...others.filter((candidate) => candidate.source === source), ...unnamed];
  return more.length > 0 && found?.source !== source ? undefined : found?.director;
}

/**
 * Returns the rules that mark relay packets for the named instances. Install them after all other rules, so that their
 * marks take precedence.
 */
export function listRelayMarkRules(config: Config, instances: ReadonlySet<string>): readonly FwmarkRule[] {
  return config.instances
    .filter(({ name, speakers }) => instances.has(name) && speakers.length > 1)
    .flatMap((instance) =>
      listRelayedListeners(config, instance).map(({ listener: { address, port } }) => ({
        address,
        port,
        protocol: 'tcp' as const,
        mark: getRelayMark(config, instance),
        midstream: true,
      })),
    );
}

/**
 * Builds one service per instance and address family. If the VIPs are on several networks, all packets use the first
 * network.
 */
export function buildRelayServices(config: Config, orders: readonly RelayRequest[]): readonly DesiredService[] {
  return orders.flatMap((order) => buildServicesForRelay(config, order));
}

/** Whether the instance has any listener whose connections can be forwarded to the previous MASTER. */
export function isRelayed(config: Config, order: RelayRequest): boolean {
  return buildServicesForRelay(config, order).length > 0;
}

/** Counts the connections that are being relayed. */
export function countRelayedConnections(config: Config, order: RelayRequest, entries: readonly ServiceEntry[]): number {
  const keys = new Set(buildServicesForRelay(config, order).map(({ service }) => serviceKey(service.id)));
  return entries
    .filter(({ service }) => keys.has(serviceKey(service.id)))
    .flatMap(({ destinations }) => destinations)
    .reduce((sum, { active }) => sum + active, 0);
}

/** Whether the mark is in the range reserved for the agent. */
export function isReservedMark({ ipvs }: Config, mark: number): boolean {
  const { first, last } = getReservedMarks(ipvs);
  return mark >= first && mark <= last;
}

/**
 * Returns the firewall mark for an instance's relay. These marks are allocated from the end of the reserved range.
 * `via: vip` probes use the rest of the range.
 */
function getRelayMark({ ipvs, instances }: Config, instance: InstanceConfig): number {
  const { first, last } = getReservedMarks(ipvs);
  return Math.max(first, last - instances.indexOf(instance));
}

function buildServicesForRelay(config: Config, order: RelayRequest): DesiredService[] {
  const instance = config.instances.find(({ name }) => name === order.instance);
  const director = config.directors.find(({ name }) => name === order.director);
  if (instance === undefined || director === undefined) return [];
  const destinations = listRelayedListeners(config, instance).flatMap(({ vip }) => findDipForVip(director, vip) ?? []);
  const firsts = new Map(destinations.toReversed().map((address) => [getFamily(address), address]));
  const mark = getRelayMark(config, instance);
  return [...firsts].map(([family, address]) => buildRelayService({ kind: 'mark', mark, family }, address));
}

function listRelayedListeners(config: Config, { vips, extraVips }: InstanceConfig): RelayedListener[] {
  return config.services
    .filter(({ mode }) => mode !== 'nat')
    .flatMap(({ listen }) => listen)
    .filter(({ protocol }) => protocol === 'tcp')
    .flatMap((listener) => {
      const vip = [...vips, ...extraVips].find(({ address }) => address === listener.address);
      return vip === undefined ? [] : [{ listener, vip }];
    });
}

/**
 * Picks the director's address that best matches the VIP's network. A strict reverse-path filter expects client packets
 * on that network.
 */
function findDipForVip({ dips }: DirectorConfig, vip: VipConfig): Address | undefined {
  const sameFamily = dips.filter(({ address }) => getFamily(address) === getFamily(vip.address));
  const named = sameFamily.filter((dip) => dip.interface === vip.interface);
  const closeness = (address: Address): number => commonPrefixLength(address, vip.address);
  return (named.length > 0 ? named : sameFamily).toSorted((a, b) => closeness(b.address) - closeness(a.address))[0]
    ?.address;
}

/**
 * The persistence timeout of the relay service. It is longer than any pause within a request. An expired persistence
 * template does no harm.
 */
const PERSISTENCE_MS = 60_000;
/**
 * Delete the relay service immediately when the relay ends. The remaining connection entries belong to connections
 * whose last packets were relayed. If these entries stayed, they would catch new connections from the same ports for
 * minutes, and send them to a director that no longer accepts them.
 */
const DRAIN_MS = 0;

function buildRelayService(id: ServiceId, destination: Address): DesiredService {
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
    destinations: [
      { address: destination, port: 0, forward: 'dr', weight: 1, upperThreshold: 0, lowerThreshold: 0, tunnel: null },
    ],
    removed: [],
    drain: { timeoutMs: DRAIN_MS, waitForPersistent: false },
  };
}
