/**
 * Computes the desired IPVS table from the configuration, the health of the realservers and the operators' overrides.
 * Does no I/O. table-diff.ts compares the result with the kernel's table.
 */

import type { Config } from '../config/config.ts';
import { waitsForPersistentClients } from '../config/drain-policy.ts';
import type { Listener } from '../config/listen-address-schema.ts';
import { getServiceFamily } from '../config/listeners.ts';
import { resetsConnections } from '../config/roles-and-standbys.ts';
import { getRampSteps, getWeightScale, HASHING_SCHEDULERS } from '../config/scheduler-traits.ts';
import type { DestinationConfig, ServiceConfig } from '../config/virtual-service.ts';
import { getDestinationLabel } from '../destination-label.ts';
import { decideWeight, type Traits } from './destination-weight.ts';
import {
  compareDestinations,
  createDestination,
  type DestinationId,
  destinationKey,
  type HashWeights,
  type IpvsDestination,
  type IpvsService,
  type ServiceId,
  type Tunnel,
} from './ipvs.ts';
import { divideShares, getShares, isIdle } from './shares.ts';
import { addSorryServer, buildSorryDestinations, type DestinationLists, keepsSorryServer } from './sorry-server.ts';
import type { ServicePolicy, TableInputs } from './table-inputs.ts';
import { findOverride } from './weight-override.ts';

export interface DesiredService {
  /** The name of the service in the topology. */
  readonly name: string;
  readonly service: IpvsService;
  readonly destinations: readonly IpvsDestination[];
  /**
   * Configured destinations that have failed for long enough to be deleted, even with open connections (`on_fail:
   * remove`).
   */
  readonly removed: readonly IpvsDestination[];
  /** Those of `destinations` that must have no connections (`reset`). Absent if there are none. */
  readonly resets?: readonly IpvsDestination[];
  /** Those of `destinations` that have weight 0 only because they are suspect. Absent if there are none. */
  readonly suspects?: readonly IpvsDestination[];
  /** The factor between the operator's weights and those of `destinations`. Absent if it is 1. */
  readonly weightScale?: number;
  /** With `shares`: the factors that replace `weightScale`, by destination key. */
  readonly destinationScales?: Readonly<Record<string, number>>;
  /**
   * True for a fwmark service that receives UDP traffic. This field is needed because the ID of a fwmark service does
   * not show the protocol.
   */
  readonly marksUdp?: true;
  /** Set if all directors must have the same mh table: the weight of each realserver while it serves. */
  readonly hashWeights?: HashWeights;
  /** Set for the other hashing services: the keys of the realservers, in the order in which they must have been added. */
  readonly hashOrder?: readonly string[];
  /** Set if a slow start needs ramp-pacer.ts: the weights after it, except for those that an operator has set. */
  readonly fullWeights?: ReadonlyMap<string, number>;
  /** Set while no destination has a weight, and one has no result yet. Those that it replaces then keep serving. */
  readonly awaitsResult?: true;
  /** Set while a service with `one_writer` has a writer. A destination that has left the configuration is then reset. */
  readonly hasWriter?: true;
  /** How to drain a destination that is removed from the configuration. */
  readonly drain: { readonly timeoutMs: number; readonly waitForPersistent: boolean };
}

export function buildDesiredTable(config: Pick<Config, 'services'>, inputs: TableInputs): DesiredService[] {
  return config.services.flatMap((service) =>
    listKernelServices(service).map(({ id, port }) => buildDesiredService(service, id, port, inputs)),
  );
}

/**
 * Whether the desired state of a service can change through the passing of time alone. That is the case during slow
 * start, and while a delayed removal or reset is pending.
 */
export function isTimeDependent(service: ServiceConfig, { getHealth, policy, defersReset }: TableInputs): boolean {
  const { slowStartMs, onFail, realservers } = service;
  if (
    (resetsConnections(service) || onFail.action === 'remove') &&
    realservers.some((own) => defersReset?.(service, own))
  )
    return true;
  const waitMs = onFail.action === 'quiesce' ? 0 : onFail.afterMs;
  const { servedMs } = policy?.(service.name) ?? DEFAULT_POLICY;
  const labels = realservers.map((destination) => getDestinationLabel(service, destination));
  return labels.some(
    (name) =>
      (slowStartMs > 0 && servedMs(name) < slowStartMs) || (waitMs > 0 && getHealth(service.name, name).forMs < waitMs),
  );
}

export interface KernelService {
  readonly id: ServiceId;
  /** The realserver port to use in DR and TUN mode. */
  readonly port: number;
}

/**
 * Returns the IPVS services for one configured service: one for each address and port on which it listens. A fwmark
 * service is the exception and becomes a single IPVS service. That service uses port 0, so packets keep their port.
 */
export function listKernelServices(service: ServiceConfig): KernelService[] {
  if (service.mark !== null) {
    return [{ id: { kind: 'mark', mark: service.mark, family: getServiceFamily(service) }, port: 0 }];
  }
  return service.listen.map((listener) => ({ id: toServiceId(listener), port: listener.port }));
}

function toServiceId({ protocol, address, port }: Listener): ServiceId {
  return { kind: 'address', protocol, address, port };
}

export const DEFAULT_POLICY: ServicePolicy = {
  isFailOpen: () => false,
  servedMs: () => Number.POSITIVE_INFINITY,
  isSorryActive: false,
  isWaiting: () => false,
  isSuspect: () => false,
  hasFailedBack: false,
  isSuperseded: () => false,
  isReplaced: () => false,
  hasJoinedWithin: () => false,
};

function buildDesiredService(service: ServiceConfig, id: ServiceId, port: number, inputs: TableInputs): DesiredService {
  const policy = inputs.policy?.(service.name) ?? DEFAULT_POLICY;
  const entries = buildRealserverEntries(service, id, port, inputs, policy);
  const { destinations, removed } = addSorryServer(
    entries,
    buildSorryDestinations(service, port, toIpvsTunnel(service)),
    policy.isSorryActive ? 'active' : keepsSorryServer(service) ? 'kept' : 'absent',
  );
  const resets = entries.resets.filter((own) => destinations.includes(own));
  const { suspects, scale, destinationScales } = entries;
  const awaitsResult =
    destinations.every(({ weight }) => weight === 0) &&
    service.realservers.some(
      (own) => !own.unused && inputs.getHealth(service.name, getDestinationLabel(service, own)).verdict === 'unknown',
    );
  return {
    name: service.name,
    service: toIpvsService(service, id),
    destinations,
    ...describeHashing(service, port, destinations, inputs, destinationScales),
    ...(service.scheduler === 'wlc' && service.slowStartMs > 0 && { fullWeights: entries.fullWeights }),
    removed,
    ...(resets.length > 0 && { resets }),
    ...(suspects.length > 0 && { suspects }),
    ...(awaitsResult && { awaitsResult }),
    ...(service.oneWriter && destinations.some(({ weight }) => weight > 0) && { hasWriter: true }),
    ...(scale > 1 && { weightScale: scale }),
    ...(service.shares && { destinationScales }),
    ...(id.kind === 'mark' && listProtocols(service).includes('udp') ? { marksUdp: true } : {}),
    drain: { timeoutMs: service.drain.timeoutMs, waitForPersistent: service.drain.persistent === 'wait' },
  };
}

/** The order in which the destinations were added decides which client a hashing scheduler sends to which. */
function describeHashing(
  service: ServiceConfig,
  port: number,
  destinations: readonly IpvsDestination[],
  inputs: TableInputs,
  scales: RealserverEntries['destinationScales'],
): Partial<DesiredService> {
  if (service.announced && service.scheduler === 'mh')
    return {
      destinations: destinations.toSorted(compareDestinations),
      hashWeights: new Map(
        service.realservers.map((own) => {
          const key = destinationKey({ address: own.address, port });
          return [key, Math.round(getHashWeight(service, own, inputs) * (scales[key] ?? 1))];
        }),
      ),
    };
  if (!HASHING_SCHEDULERS.includes(service.scheduler)) return {};
  return { hashOrder: service.realservers.map((own) => destinationKey(toDestinationId(service, own, port))) };
}

function getHashWeight(service: ServiceConfig, own: DestinationConfig, { overrides, wallMs }: TableInputs): number {
  return findOverride(overrides, own.name, service.name, wallMs)?.weight || own.weight;
}

interface RealserverEntries extends DestinationLists, Record<'resets' | 'suspects', readonly IpvsDestination[]> {
  readonly fullWeights: ReadonlyMap<string, number>;
  readonly scale: number;
  readonly destinationScales: Readonly<Record<string, number>>;
}

function buildRealserverEntries(
  service: ServiceConfig,
  id: ServiceId,
  port: number,
  inputs: TableInputs,
  policy: ServicePolicy,
): RealserverEntries {
  const destinations: IpvsDestination[] = [];
  const removed: IpvsDestination[] = [];
  const resets: IpvsDestination[] = [];
  const suspects: IpvsDestination[] = [];
  const fullWeights = new Map<string, number>();
  const shares = getShares(service, inputs.overrides, inputs.wallMs);
  const traits = { isSticky: hasStickyClients(service, id), scale: getWeightScale(service), shares };
  const scales = scaleToShares(service, inputs, policy, traits);
  for (const destination of service.realservers) {
    if (destination.unused) continue;
    const own = { ...traits, scale: scales.get(destination) ?? traits.scale };
    const { weight, fullWeight, fate } = decideWeight(service, destination, inputs, policy, own);
    if (fate === 'leaving') continue;
    const entry = toIpvsDestination(service, destination, port, weight);
    if (fullWeight !== undefined) fullWeights.set(destinationKey(entry), fullWeight);
    (fate === 'removed' ? removed : destinations).push(entry);
    if (fate === 'reset') resets.push(entry);
    if (fate === 'suspect') suspects.push(entry);
  }
  const destinationScales = Object.fromEntries(
    scales.entries().map(([own, scale]) => [destinationKey(toDestinationId(service, own, port)), scale]),
  );
  return { destinations, removed, resets, suspects, fullWeights, scale: traits.scale, destinationScales };
}

/**
 * Returns the factor for each weight, so that a group keeps its share while its realservers fail or are drained. With a
 * hashing scheduler, the factors ignore both, because new weights would move the clients of the other realservers.
 */
function scaleToShares(
  service: ServiceConfig,
  inputs: TableInputs,
  policy: ServicePolicy,
  traits: Traits,
): ReadonlyMap<DestinationConfig, number> {
  if (service.shares === undefined) return new Map();
  const weigh = (own: DestinationConfig): number => {
    if (HASHING_SCHEDULERS.includes(service.scheduler) && !own.standby)
      return isIdle(own, traits.shares) ? 0 : getHashWeight(service, own, inputs);
    const { weight, fullWeight = weight } = decideWeight(service, own, inputs, policy, { ...traits, scale: 1 });
    return fullWeight;
  };
  const all = service.realservers.map((own) => [own, own.unused ? 0 : weigh(own)] as const);
  const serving = new Map(all.filter(([, weight]) => weight > 0));
  const divided = [...divideShares(serving, traits.shares)];
  return new Map(divided.map(([own, weight]) => [own, (weight * getRampSteps(service)) / (serving.get(own) ?? 1)]));
}

/** Without `listen`, the marked packets can have any protocol. */
function listProtocols({ listen }: ServiceConfig): Listener['protocol'][] {
  return listen.length === 0 ? ['tcp', 'udp', 'sctp'] : listen.map(({ protocol }) => protocol);
}

function toIpvsService(service: ServiceConfig, id: ServiceId): IpvsService {
  const { scheduler, persistence } = service;
  // Set scheduler flags 1 and 2 only for sh and mh. With other schedulers, these flags would make the desired service
  // appear to differ from the service in the kernel.
  const isHashScheduler = scheduler === 'sh' || scheduler === 'mh';
  return {
    id,
    scheduler,
    onePacket: service.onePacket,
    schedulerFallback: isHashScheduler && service.schedulerFallback,
    schedulerPort: isHashScheduler && service.schedulerPort,
    persistence:
      persistence === null
        ? null
        : { timeoutMs: Math.ceil(persistence.timeoutMs / 1000) * 1000, prefixLength: persistence.netmask },
  };
}

/**
 * Whether clients keep using a realserver after its weight is set to 0. If so, a failed realserver must be deleted from
 * the table instead. This is true for:
 * - Persistent services that are configured to let persistent clients stay during a drain.
 * - UDP services. Clients keep their source port, and there is no handshake at which the kernel would choose a new
 * realserver.
 */
function hasStickyClients(service: ServiceConfig, id: ServiceId): boolean {
  const protocols = id.kind === 'address' ? [id.protocol] : listProtocols(service);
  return (
    waitsForPersistentClients(service) || (!service.onePacket && protocols.every((protocol) => protocol === 'udp'))
  );
}

/**
 * The kernel ignores the destination port in DR and TUN mode. In these modes the service's listening port is used, as
 * in ipvsadm and keepalived.
 */
export function toDestinationId(
  { mode }: ServiceConfig,
  { address, port }: DestinationConfig,
  listenerPort: number,
): DestinationId {
  return { address, port: mode === 'nat' ? (port ?? listenerPort) : listenerPort };
}

function toIpvsDestination(
  service: ServiceConfig,
  destination: DestinationConfig,
  listenerPort: number,
  weight: number,
): IpvsDestination {
  const id = toDestinationId(service, destination, listenerPort);
  const tunnel = service.mode === 'tun' ? toIpvsTunnel(service) : null;
  return { ...createDestination(id, service.mode, tunnel, destination), weight };
}

export function toIpvsTunnel({ tunnel }: Pick<ServiceConfig, 'tunnel'>): Tunnel {
  return {
    type: tunnel.type,
    port: tunnel.type === 'gue' ? tunnel.port : 0,
    checksum: tunnel.type !== 'ipip' && tunnel.checksum ? 'full' : 'none',
  };
}
