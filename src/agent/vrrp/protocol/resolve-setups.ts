/**
 * Builds the settings of one director's VRRP instances from the cluster configuration and the director's own addresses.
 * These addresses determine the interface of each VIP.
 */

import {
  type Address,
  compareAddresses,
  getFamily,
  getHostPrefix,
  isInNetwork,
  isLinkLocal,
} from '../../../model/address.ts';
import type { DirectorConfig } from '../../../model/config/config.ts';
import type { VipConfig } from '../../../model/config/schema/vip.ts';
import { applySyncGroupSettings, findLeadingMember, listNotifySections } from '../../../model/config/sync-group.ts';
import type { InstanceConfig, VrrpRouterConfig } from '../../../model/config/vrrp-instance.ts';
import { formatProcessTracker } from '../../../model/config/vrrp-tracked-process.ts';
import { CONVERTED_FIELDS, type InstanceSetup, type Tracker, type VirtualAddress } from './instance-setup.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from './timer-intervals.ts';
import { moveToVirtualMac, resolveVirtualMac } from './virtual-mac.ts';
import type { VrrpConfig } from './vrrp-config.ts';

/** A usable address of the director, as read from the kernel. */
export interface HostAddress {
  readonly interface: string;
  readonly address: Address;
  readonly prefixLength: number;
}

export interface Setups {
  readonly instances: readonly InstanceSetup[];
  /** VIPs that are assigned to the director without VRRP. */
  readonly held: readonly VirtualAddress[];
}

/**
 * Returns the settings of this director's VRRP instances, and the VIPs that it has without VRRP.
 * @param self - the director's name in the topology; a director that is in no instance gets an empty list
 */
export function resolveSetups(config: VrrpConfig, self: string, host: readonly HostAddress[]): Setups {
  const vips = listAllVips(config);
  const own = host.filter(({ address }) => !vips.has(address));
  const director = config.directors.find(({ name }) => name === self);
  return {
    instances: config.instances.flatMap((instance) => {
      const speaker = instance.speakers.find((candidate) => candidate.director === self);
      return speaker === undefined
        ? []
        : [resolveInstanceSetup(config, applySyncGroupSettings(config, instance), speaker, own)];
    }),
    held: director === undefined ? [] : resolveStaticVips(config, director, own),
  };
}

/** Returns every VIP in the configuration. These never count as a host's own addresses. */
export function listAllVips(config: VrrpConfig): ReadonlySet<Address> {
  const moved = config.instances.flatMap(({ vips, extraVips }) => [...vips, ...extraVips]);
  return new Set([...moved, ...config.directors.flatMap(({ vips }) => vips)].map(({ address }) => address));
}

function resolveInstanceSetup(
  config: VrrpConfig,
  instance: InstanceConfig,
  speaker: VrrpRouterConfig,
  own: readonly HostAddress[],
): InstanceSetup {
  const others = instance.speakers.filter(({ director }) => director !== speaker.director);
  const managed = others.flatMap(({ source }) => source ?? []);
  const peers = [...managed, ...instance.foreignPeers];
  const virtualMac = resolveVirtualMac(instance);
  const addresses = [...instance.vips, ...instance.extraVips].map((vip) => resolveVip(vip, own, speaker.interface));
  const group = config.syncGroups.find(({ members }) => members.includes(instance.name));
  const leader = group && findLeadingMember(group.members, config.instances);
  const plain = Object.entries(instance).filter(([name]) => !CONVERTED_FIELDS.some((field) => field === name));
  return {
    ...(Object.fromEntries(plain) as Omit<InstanceConfig, (typeof CONVERTED_FIELDS)[number]>),
    interface: speaker.interface,
    source: speaker.source ?? findLinkLocalAddress(speaker.interface, own),
    ...(virtualMac === null ? {} : { virtualMac }),
    basePriority: speaker.priority,
    advertised: instance.vips.map(({ address }) => address),
    addresses: moveToVirtualMac(addresses, speaker.interface, virtualMac).map((vip) => limitPrefix(vip, own, config)),
    ...(hasLowerPriorityCommand(instance, config) && { reportsLowerPriority: true }),
    group: instance.multicastGroup,
    ...(isRouted(instance, speaker.interface, peers, addresses, own) && { isRouted: true }),
    peers,
    managed,
    unnamed: others.length - managed.length,
    neighbours: listNeighbourAddresses(config, instance, speaker),
    // Validation cannot see the value behind a secret reference. keepalived also cuts a longer password.
    password: instance.authentication?.pass.value.slice(0, MAX_PASSWORD_BYTES) ?? null,
    ...(instance.authentication?.type === 'ah' && { usesAh: true }),
    track: resolveTrackers(config, instance),
    startAfter: {
      ...instance.startAfter,
      verdicts: instance.startAfter.verdicts && config.services.length > 0,
    },
    ...(config.services.length > 0 ? { needsTable: true } : {}),
    syncGroup: group?.name ?? null,
    ...(leader &&
      leader.name !== instance.name && { postponesTies: true, winsTies: orderPeers(instance, leader, speaker) }),
  };
}

/** Says for each director's address in `instance` whether `self` has the higher address in the leading member. */
function orderPeers(
  instance: InstanceConfig,
  leader: InstanceConfig,
  self: VrrpRouterConfig,
): Record<Address, boolean> {
  const sources = new Map(leader.speakers.map(({ director, source }) => [director, source]));
  const own = sources.get(self.director);
  return Object.fromEntries(
    instance.speakers.flatMap(({ director, source }) => {
      const theirs = sources.get(director);
      return own && theirs && source && theirs !== own ? [[source, compareAddresses(own, theirs) > 0]] : [];
    }),
  );
}

/** Multicast shows that the interface is on a real segment. Cloud networks, which use unicast, may route the VIP. */
function isRouted(
  { transport }: InstanceConfig,
  device: string,
  peers: readonly Address[],
  [vip]: readonly VirtualAddress[],
  own: readonly HostAddress[],
): boolean {
  const isOnLink = (address: Address, on: string): boolean =>
    own.some((host) => host.interface === on && isInNetwork(address, host.address, host.prefixLength));
  if (vip === undefined || (transport === 'multicast' && vip.interface === device)) return false;
  return (
    !isOnLink(vip.address, vip.interface) || (transport === 'unicast' && !peers.every((peer) => isOnLink(peer, device)))
  );
}

function listNeighbourAddresses(
  config: VrrpConfig,
  { speakers, foreignPeers }: InstanceConfig,
  self: VrrpRouterConfig,
): Address[] {
  const dips = config.directors.filter(({ name }) => name !== self.director).flatMap((director) => director.dips);
  const sources = speakers.filter(({ director }) => director !== self.director).flatMap(({ source }) => source ?? []);
  return [...new Set([...sources, ...foreignPeers, ...dips.map(({ address }) => address)])];
}

/**
 * Returns the interface's first link-local address that is not a VIP. keepalived and FRR choose the same address as the
 * source of advertisements (RFC 9568 section 5.1.2.1).
 */
function findLinkLocalAddress(interfaceName: string, own: readonly HostAddress[]): Address | null {
  return (
    own.find((hostAddress) => hostAddress.interface === interfaceName && isLinkLocal(hostAddress.address))?.address ??
    null
  );
}

const MAX_PASSWORD_BYTES = 8;
/** The time that the supervisor may need to start a script after the VRRP process has started. */
const SCRIPT_START_MS = 2_000;
/** A director without a result must not leave the VIPs without a MASTER for longer than this. */
const MAX_FIRST_RESULT_MS = 60_000;

function getFirstResultTime(timeoutMs: number): Pick<Tracker, 'firstResultMs'> {
  const firstResultMs = Math.min(timeoutMs + SCRIPT_START_MS, MAX_FIRST_RESULT_MS);
  return firstResultMs > FIRST_RESULTS_TIMEOUT_MS ? { firstResultMs } : {};
}

function resolveTrackers(config: VrrpConfig, { track }: InstanceConfig): InstanceSetup['track'] {
  const toTracker = (
    name: string,
    { weight, onFail, role }: Pick<Tracker, 'weight' | 'onFail' | 'role'>,
    reverse = false,
  ): Tracker => ({
    name,
    weight,
    reverse,
    ...(onFail && { onFail }),
    ...(role && { role }),
  });
  const scripts = new Map(config.scripts.map((script) => [script.name, script]));
  return {
    interfaces: track.interfaces.map((own) => toTracker(own.name, own)),
    scripts: track.scripts.map((script): Tracker => {
      const { reverse = false, start = 'unknown', timeoutMs = 0 } = scripts.get(script.name) ?? {};
      return {
        ...script,
        reverse,
        ...(start === 'unknown' || script.role ? getFirstResultTime(timeoutMs) : { start }),
      };
    }),
    services: track.services.map((own) => toTracker(own.name, own)),
    files: track.files.map((own) => toTracker(own.path, own)),
    ...(track.processes && {
      processes: track.processes.map((own) => toTracker(formatProcessTracker(own), own, own.reverse)),
    }),
  };
}

function resolveStaticVips(
  config: VrrpConfig,
  { vips, dips }: DirectorConfig,
  own: readonly HostAddress[],
): VirtualAddress[] {
  const fallback = dips[0]?.interface ?? 'lo';
  return vips.map((vip) => limitPrefix(resolveVip(vip, own, fallback), own, config));
}

/**
 * Chooses the VIP's interface. A configured interface is used first. Otherwise it is the interface with the most
 * specific network that contains the VIP, or `fallback` if there is none. A link-local VIP matches every interface, so
 * it uses `fallback`.
 */
function resolveVip(vip: VipConfig, own: readonly HostAddress[], fallback: string): VirtualAddress {
  const { address } = vip;
  const containing = (isLinkLocal(address) ? [] : own)
    .filter((host) => getFamily(host.address) === getFamily(address) && host.prefixLength < getHostPrefix(address))
    .filter((host) => isInNetwork(address, host.address, host.prefixLength))
    .sort((a, b) => b.prefixLength - a.prefixLength);
  return { ...vip, interface: vip.interface ?? containing[0]?.interface ?? fallback };
}

/**
 * Gives an IPv4 VIP the prefix /32 if its configured prefix would make it the source address of health checks.
 *
 * The kernel adds a route for the VIP's network, with the VIP as the source, unless the interface already has an
 * address in exactly that network (fib_add_ifaddr in net/ipv4/fib_frontend.c). A DR realserver has the VIP too, so it
 * never answers a packet from that address. IPv6 VIPs are marked as deprecated and are not used as a source.
 */
function limitPrefix(vip: VirtualAddress, own: readonly HostAddress[], { realservers }: VrrpConfig): VirtualAddress {
  const { address, prefixLength } = vip;
  const networks = own.filter(
    (host) => host.prefixLength < 32 && isInNetwork(address, host.address, host.prefixLength),
  );
  const isSecondary = networks.some((host) => host.interface === vip.interface && host.prefixLength === prefixLength);
  if (getFamily(address) === 6 || networks.length === 0 || isSecondary) return vip;
  const isInOwnNetwork = (rip: Address): boolean =>
    own.some((host) => isInNetwork(rip, host.address, host.prefixLength));
  const replacesRoute =
    networks.some((host) => host.prefixLength <= prefixLength) ||
    realservers.some(({ rips }) => rips.some((rip) => isInNetwork(rip, address, prefixLength) && !isInOwnNetwork(rip)));
  return replacesRoute ? { ...vip, prefixLength: 32 } : vip;
}

function hasLowerPriorityCommand({ name }: InstanceConfig, config: VrrpConfig): boolean {
  return listNotifySections(config, [name]).some(
    ({ lowerPriority, confirm }) => (lowerPriority ?? confirm) !== undefined,
  );
}
