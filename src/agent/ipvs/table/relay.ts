/**
 * The relay of a planned hand-over: for a while the new MASTER sends packets of TCP connections that it does not know to the
 * director that had the addresses before, which knows them and has the addresses on its loopback. A firewall mark tells such
 * packets (those that open no connection) and a kernel service on that mark has the other director as its only destination;
 * connections that are in the table never look at the mark. DR and TUN only: in NAT the answers pass the moved gateway.
 *
 * The marks are an instance's, not the other director's, so that whoever may take over has them beforehand: on a busy host the
 * firewall's programs take seconds, a service takes a millisecond. A mark without its service means nothing.
 *
 * The service is persistent so that with `net.ipv4.vs.sync_persist_mode` 1 connection sync tells nobody of the relayed
 * connections (net/netfilter/ipvs/ip_vs_sync.c, in_persistence): told to the director that they are relayed to, they would
 * overwrite its own entries, which name the realservers.
 */

import { type Address, commonPrefixLength, getFamily, getHostPrefix } from '../../../model/address.ts';
import type { Config, DirectorConfig, VipConfig } from '../../../model/config/config.ts';
import { getReservedMarks } from '../../../model/config/in-path-probes.ts';
import type { Listener } from '../../../model/config/virtual-service.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import { type ServiceEntry, type ServiceId, serviceKey } from '../../wire/ipvs.ts';
import type { DesiredService } from './desired-table.ts';
import type { FwmarkRule } from './fwmark-rules.ts';

/** One instance that was taken over from a director that still serves. */
export interface RelayRequest {
  readonly instance: string;
  /** The other one. */
  readonly director: string;
  /** Its source of advertisements. */
  readonly to: Address;
  /** Epoch ms. */
  readonly since: number;
}

interface RelayedListener {
  readonly listener: Listener;
  readonly vip: VipConfig;
}

/** Whose advertisements come from there; of link-local addresses it is only known that they are no foreign speaker's. */
export function findDirectorBySource(config: Config, self: string, name: string, source: Address): string | undefined {
  const { speakers = [], foreignPeers = [] } = config.instances.find((instance) => instance.name === name) ?? {};
  const others = speakers.filter(({ director }) => director !== self);
  const unnamed = foreignPeers.includes(source) ? [] : others.filter((candidate) => candidate.source === null);
  const [found, ...more] = [...others.filter((candidate) => candidate.source === source), ...unnamed];
  return more.length > 0 && found?.source !== source ? undefined : found?.director;
}

/** Marks of packets that a relay would take, for instances by name. To be matched after all others, so that they win. */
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

/** One service an instance and family: where its VIPs are on several networks, all packets go by the first. */
export function buildRelayServices(config: Config, orders: readonly RelayRequest[]): readonly DesiredService[] {
  return orders.flatMap((order) => buildServicesForRelay(config, order));
}

/** Whether there is anything to relay for this order. */
export function isRelayed(config: Config, order: RelayRequest): boolean {
  return buildServicesForRelay(config, order).length > 0;
}

/** Connections that are relayed now. */
export function countRelayedConnections(config: Config, order: RelayRequest, entries: readonly ServiceEntry[]): number {
  const keys = new Set(buildServicesForRelay(config, order).map(({ service }) => serviceKey(service.id)));
  return entries
    .filter(({ service }) => keys.has(serviceKey(service.id)))
    .flatMap(({ destinations }) => destinations)
    .reduce((sum, { active }) => sum + active, 0);
}

/** Marks that are nobody's but the agent's. */
export function isReservedMark({ ipvs }: Config, mark: number): boolean {
  const { first, last } = getReservedMarks(ipvs);
  return mark >= first && mark <= last;
}

/** From the end of the reserved range: in-path probes have the others. */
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

/** The director's address on the VIP's network, as far as addresses tell; there its strict reverse-path filter expects clients. */
function findDipForVip({ dips }: DirectorConfig, vip: VipConfig): Address | undefined {
  const sameFamily = dips.filter(({ address }) => getFamily(address) === getFamily(vip.address));
  const named = sameFamily.filter((dip) => dip.interface === vip.interface);
  const closeness = (address: Address): number => commonPrefixLength(address, vip.address);
  return (named.length > 0 ? named : sameFamily).toSorted((a, b) => closeness(b.address) - closeness(a.address))[0]
    ?.address;
}

/** Longer than any pause within a request; a template that has gone costs nothing. */
const PERSISTENCE_MS = 60_000;
/**
 * What is left when the relay ends goes with it. These are ends of connections whose last packets alone came by here: the entries
 * would take new connections from the same ports, for minutes, to a director that no longer waits for them.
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
