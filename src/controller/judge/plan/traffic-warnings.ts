/** Finds the changes between two configurations that cut connections or move traffic. Does no I/O. */

import { type Address, formatEndpoint } from '../../../model/address.ts';
import { LEASE_INTERFACE, listAnnouncedVips } from '../../../model/config/bgp.ts';
import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import type { Config } from '../../../model/config/config.ts';
import { KERNEL_DEFAULT_TIMEOUTS } from '../../../model/config/connection-sync.ts';
import { describeListener } from '../../../model/config/describe/describe-service.ts';
import { formatDuration } from '../../../model/config/duration.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { acceptsPort, getServiceFamily } from '../../../model/config/listeners.ts';
import { listVipAssignments } from '../../../model/config/validate/address-rules.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import { listMembers } from './removed-host-records.ts';
import { warnOfMasqueradedFlows, warnOfRunningFlows } from './udp-flow-warnings.ts';

export interface TrafficWarning {
  /** The topology keys of the entry that the warning is about. */
  readonly path: readonly string[];
  readonly what: string;
}

/** @param before - the running configuration, in which renamed entries already have their new names */
export function listTrafficWarnings(before: Config, after: Config): TrafficWarning[] {
  const vips = new Set(listVips(after));
  const served = new Set([...vips, ...(after.externalVips ?? [])]);
  const findSuccessor = createSuccessorLookup(after);
  return [
    ...listVips(before)
      .filter((vip) => !vips.has(vip))
      .map((vip) => ({ path: [], what: `VIP ${vip} is removed: all connections to it are cut at once` })),
    ...before.services.flatMap((service) =>
      warnOfService(service, findSuccessor, served, after).map((text) => ({
        path: ['services', service.name],
        what: `service ${service.name}: ${text}`,
      })),
    ),
    ...before.instances.flatMap((instance) =>
      warnOfInstance(instance, after).map((text) => ({
        path: ['vrrp', instance.name],
        what: `vrrp ${instance.name}: ${text}`,
      })),
    ),
    ...listBgpWarnings(before, after),
    ...warnOfHosts(before, after),
    ...warnOfMasqueradedFlows(before, after),
    ...warnOfReplacedMachines(before, after),
    ...warnOfKernelSettings(before, after),
    ...(before.sync.conntrackd && !after.sync.conntrackd
      ? [{ path: ['sync'], what: 'sync: routed connections no longer survive a failover' }]
      : []),
  ];
}

function listVips(config: Config): Address[] {
  const { instances, directors } = config;
  const vips = [...instances.flatMap(listInstanceVips), ...directors.flatMap((director) => director.vips)];
  return [...new Set([...vips.map(({ address }) => address), ...listAnnouncedVips(config)])];
}

function listInstanceVips({ vips, extraVips }: InstanceConfig): InstanceConfig['vips'] {
  return [...vips, ...extraVips];
}

/** Each address and port is checked by itself, because it may move to another service. */
function warnOfService(
  old: ServiceConfig,
  findSuccessor: SuccessorLookup,
  vips: ReadonlySet<Address>,
  after: Config,
): string[] {
  const successors = Map.groupBy(old.listen.length === 0 ? [null] : old.listen, (listener) =>
    findSuccessor(old, listener),
  );
  return [...successors].flatMap(([next, listeners]) =>
    next === undefined
      ? listeners.map((listener) => warnOfClosedListener(old, listener, vips))
      : [
          ...warnOfForwarding(old, next),
          ...warnOfRealservers(old, next),
          ...warnOfScheduling(old, next),
          ...warnOfRunningFlows(old, next, listeners, after),
        ],
  );
}

/** Finds the service that takes all traffic of a listener. null stands for the mark of a service without listeners. */
type SuccessorLookup = (old: ServiceConfig, listener: Listener | null) => ServiceConfig | undefined;

function createSuccessorLookup({ services }: Config): SuccessorLookup {
  const all = services.flatMap((service) => service.listen.map((listener) => ({ service, listener })));
  const exact = new Map(all.map(({ service, listener }) => [describeListener(listener), service]));
  const ranges = all.filter(({ listener }) => listener.lastPort !== undefined);
  const external = services.filter(({ externalMark }) => externalMark !== undefined);
  return (old, listener) =>
    (listener &&
      (exact.get(describeListener(listener)) ?? ranges.find((range) => covers(range.listener, listener))?.service)) ??
    external.find((next) => next.mark === old.mark && getServiceFamily(next) === getServiceFamily(old));
}

function covers(range: Listener, { protocol, address, port, lastPort = port }: Listener): boolean {
  return (
    range.protocol === protocol && range.address === address && acceptsPort(range, port) && acceptsPort(range, lastPort)
  );
}

function warnOfClosedListener(old: ServiceConfig, listener: Listener | null, vips: ReadonlySet<Address>): string {
  if (listener === null)
    return `mark ${old.mark} accepts no new connections; open connections are cut ${formatDrainLimit(old)}`;
  if (listener.lastPort !== undefined)
    return `the range ${describeListener(listener)} changes or ends: connections to ports that it loses are cut at once`;
  // The packets of a firewall mark service reach IPVS only as long as a rule marks them.
  const isAtOnce = !vips.has(listener.address) || old.mark !== null;
  const when = isAtOnce ? 'at once' : formatDrainLimit(old);
  return `${describeListener(listener)} accepts no new connections; open connections are cut ${when}`;
}

function formatDrainLimit({ drain }: ServiceConfig): string {
  return drain.timeoutMs === 0 ? 'at once' : `after ${formatDuration(drain.timeoutMs)}`;
}

function warnOfForwarding(old: ServiceConfig, next: ServiceConfig): string[] {
  if (old.mode !== next.mode)
    return [`the mode changes from ${old.mode} to ${next.mode}: all open connections are cut`];
  if (old.mark !== next.mark)
    return ['the firewall mark changes: open connections can be cut, and persistence is lost'];
  if (old.sourceNat !== next.sourceNat) return ['source NAT changes: open connections can be cut'];
  if (old.externalMark === undefined && next.externalMark !== undefined)
    return [`lvsctl removes its rules for mark ${next.mark}: clients fail unless another program sets the mark`];
  const hasNewTunnel = next.mode === 'tun' && toCanonicalJson(old.tunnel) !== toCanonicalJson(next.tunnel);
  return hasNewTunnel ? ['the tunnel changes: open connections can be cut'] : [];
}

function warnOfRealservers(old: ServiceConfig, next: ServiceConfig): string[] {
  const kept = new Map(next.realservers.map((destination) => [formatDestination(destination, next), destination]));
  const names = new Set(next.realservers.map(({ name }) => name));
  return old.realservers.flatMap((destination) => {
    const endpoint = formatDestination(destination, old);
    const weight = kept.get(endpoint)?.weight;
    if (weight === 0 && destination.weight > 0) return [`${destination.name} gets no new connections (weight 0)`];
    if (weight !== undefined) return [];
    const who = names.has(destination.name) ? `${destination.name} at ${endpoint}` : destination.name;
    return [
      `${who} gets no new connections; its open connections are cut ${next.oneWriter ? 'at once' : formatDrainLimit(next)}`,
    ];
  });
}

/** Formats the address of a destination, with its port if that differs from the port to which clients connect. */
function formatDestination({ address, port }: DestinationConfig, { listen }: ServiceConfig): string {
  const isSamePort = listen.length > 0 && listen.every((listener) => listener.port === port);
  return !port || isSamePort ? address : formatEndpoint(address, port);
}

/** The schedulers that always send a client to the same realserver while the list of realservers stays the same. */
const HASHING_SCHEDULERS: readonly string[] = ['sh', 'dh', 'mh'];

function warnOfScheduling(old: ServiceConfig, next: ServiceConfig): string[] {
  if (old.oneWriter !== next.oneWriter)
    return [
      next.oneWriter
        ? 'it gets one writer: the open connections of all other realservers are cut'
        : 'it no longer has one writer: several realservers can get connections',
    ];
  const moves = 'returning clients can reach another realserver';
  if (old.persistence !== null && old.persistence.netmask !== next.persistence?.netmask)
    return [`persistence ${next.persistence === null ? 'ends' : 'restarts'}: ${moves}`];
  const describeHash = ({ scheduler, schedulerPort, realservers }: ServiceConfig): string =>
    toCanonicalJson([scheduler, schedulerPort, realservers.map(({ address, weight }) => [address, weight]).sort()]);
  const isRehashed = HASHING_SCHEDULERS.includes(old.scheduler) && describeHash(old) !== describeHash(next);
  return isRehashed ? [`the ${old.scheduler} hash changes: ${moves}`] : [];
}

/** Returns the warnings for one instance. Each VIP is checked separately, because it may move to another instance. */
function warnOfInstance(old: InstanceConfig, after: Config): string[] {
  const warnings = listInstanceVips(old).flatMap((vip) => {
    const isSameAddress = ({ address }: { readonly address: Address }): boolean => address === vip.address;
    const next = after.instances.find((instance) => listInstanceVips(instance).some(isSameAddress));
    const director = after.directors.find(({ vips }) => vips.some(isSameAddress));
    if (next === undefined)
      return director ? [`${vip.address} moves to ${director.name} and no longer fails over`] : [];
    if (next.name !== old.name)
      return [`${vip.address} moves to vrrp ${next.name}, whose MASTER can be another director`];
    const moved = listInstanceVips(next).find(isSameAddress)?.interface !== vip.interface;
    return [...(moved ? [`${vip.address} moves to another interface`] : []), ...warnOfElection(old, next)];
  });
  return [...new Set(warnings)];
}

function warnOfElection(old: InstanceConfig, next: InstanceConfig): string[] {
  const warnings = old.speakers.flatMap((speaker) => {
    const kept = next.speakers.find(({ director }) => director === speaker.director);
    if (kept === undefined) return [`${speaker.director} leaves; if it is MASTER, the VIPs move to another director`];
    return kept.interface === speaker.interface ? [] : ['the interface changes: the VIPs are unreachable for a moment'];
  });
  const preferred = next.speakers[0]?.director;
  if (next.preempt && next.speakers.length > 1 && (!old.preempt || old.speakers[0]?.director !== preferred))
    warnings.push(`with preemption, the VIPs move to ${preferred} unless it is MASTER already`);
  if (old.virtualMac.enabled !== next.virtualMac.enabled || (next.virtualMac.enabled && old.vrid !== next.vrid))
    warnings.push('the VIPs get another MAC address: a neighbour that misses the announcement cannot reach them');
  return warnings;
}

function warnOfHosts(before: Config, after: Config): TrafficWarning[] {
  const gateways = new Map(after.realservers.map(({ name, gateway }) => [name, gateway?.via]));
  const rerouted = before.realservers.filter(({ name, gateway }) => {
    const via = gateways.get(name);
    return gateway !== null && via !== undefined && via !== gateway.via;
  });
  const vips = new Set(listVips(after));
  const moved = before.directors.flatMap(({ name, vips: own }) => {
    const kept = after.directors.find((director) => director.name === name)?.vips ?? [];
    const lost = own.filter(({ address }) => vips.has(address) && !kept.some((vip) => vip.address === address));
    return lost.map(({ address }) => ({ name, address }));
  });
  return [
    ...rerouted.map(({ name }) => ({
      path: ['realservers', name],
      what: `realserver ${name}: replies take another gateway, so its open NAT connections can be cut`,
    })),
    ...moved.map(({ name, address }) => ({
      path: ['directors', name],
      what: `director ${name}: ${address} moves away, so connections to it can be cut`,
    })),
  ];
}

/** A host that keeps its name counts as the same machine, so nothing cleans up the machine at its old addresses. */
function warnOfReplacedMachines(before: Config, after: Config): TrafficWarning[] {
  const members = listMembers(after);
  const used = new Set(members.flatMap(({ addresses }) => addresses));
  return listMembers(before)
    .filter(({ name, role }) => members.some((member) => member.name === name && member.role === role))
    .filter(({ addresses }) => addresses.length > 0 && !addresses.some((address) => used.has(address)))
    .map(({ name, role, addresses }) => ({
      path: [`${role}s`, name],
      what: `${role} ${name}: all its addresses change. If it is another machine, the old one (${addresses.join(', ')}) is not cleaned up${role === 'director' ? ' and can claim the VIPs' : ''}; give the new machine a new name instead`,
    }));
}

function warnOfKernelSettings(before: Config, after: Config): TrafficWarning[] {
  if (before.services.length === 0) return [];
  const warnings = (['tcp', 'udp'] as const).flatMap((protocol) => {
    const getTimeout = ({ ipvs }: Config): number =>
      ipvs.timeoutsMs[protocol] ?? KERNEL_DEFAULT_TIMEOUTS[`${protocol}Ms`];
    if (getTimeout(after) >= getTimeout(before)) return [];
    const limit = formatDuration(getTimeout(after));
    return [{ path: ['ipvs'], what: `ipvs: ${protocol} connections that are idle for ${limit} are cut` }];
  });
  if (before.sync.enabled && !after.sync.enabled && after.directors.length > 1)
    warnings.push({ path: ['sync'], what: 'sync: connections no longer survive the failure of a director' });
  return warnings;
}

function listBgpWarnings(before: Config, after: Config): { path: string[]; what: string }[] {
  const selectAnnounced = (holding: Config, announcing: Config): string[] => {
    const held = new Set(listVipAssignments(holding).map(({ vip }) => vip.address));
    return listAnnouncedVips(announcing).filter((vip) => held.has(vip));
  };
  const isHandedOver = before.bgp?.daemon === 'bird' && after.bgp?.daemon === 'external';
  return [
    ...selectAnnounced(before, after).map(
      (vip) =>
        `${vip} becomes a routed address: no director answers ARP for it, so only clients behind a router reach it`,
    ),
    ...selectAnnounced(after, before).map(
      (vip) => `${vip} is no longer announced: clients fail unless the routers have another route to it`,
    ),
    ...(isHandedOver
      ? [
          `BIRD keeps its configuration, which is now yours: it must export every VIP on ${LEASE_INTERFACE}, and your own firewall rules must allow BGP and BFD`,
        ]
      : []),
  ].map((text) => ({ path: ['bgp'], what: `bgp: ${text}` }));
}
