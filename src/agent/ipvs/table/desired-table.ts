/**
 * Computes the desired IPVS table from the configuration, the health of the realservers and the operators' overrides.
 * Does no I/O. table-diff.ts compares the result with the kernel's table.
 */

import type { Config } from '../../../model/config/config.ts';
import { waitsForPersistentClients } from '../../../model/config/drain-policy.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { getServiceFamily } from '../../../model/config/listeners.ts';
import { getWeightScale } from '../../../model/config/scheduler-traits.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../../model/destination-label.ts';
import {
  createDestination,
  destinationKey,
  type IpvsDestination,
  type IpvsService,
  type ServiceId,
  type Tunnel,
} from '../../wire/ipvs.ts';
import { compareDestinations, type HashWeights } from './hash-table-plan.ts';
import { computeRampedWeight } from './slow-start.ts';
import {
  addSorryServer,
  buildSorryDestinations,
  type DestinationLists,
  keepsSorryServer,
  quiescesRealservers,
} from './sorry-server.ts';
import { findOverride, type Override } from './weight-override.ts';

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
  /**
   * True for a fwmark service that receives UDP traffic. This field is needed because the ID of a fwmark service does
   * not show the protocol.
   */
  readonly marksUdp?: true;
  /** Set if all directors must have the same mh table: the weight of each realserver while it serves. */
  readonly hashWeights?: HashWeights;
  /** How to drain a destination that is removed from the configuration. */
  readonly drain: { readonly timeoutMs: number; readonly waitForPersistent: boolean };
}

/** The combined check result of one realserver in one service. */
export interface RealserverHealth {
  readonly verdict: 'up' | 'down' | 'unknown';
  /** Time since the status last changed. */
  readonly forMs: number;
  /** The weight set by a check (`sets_weight`), or null to use the configured weight. */
  readonly weight?: number | null;
  /** Whether a probe has failed. After a restart, a realserver with weight 0 is down without that. */
  readonly hasFailed?: boolean;
  /** Whether a role check is not up. */
  readonly lacksRole?: boolean;
}

/** Service-wide decisions that affect the weights of the realservers. */
export interface ServicePolicy {
  /** Whether fail-open keeps this realserver in service although its checks fail (`fail_open`). */
  readonly isFailOpen: (realserver: string) => boolean;
  /** How long the realserver has been receiving connections (for `slow_start`). */
  readonly servedMs: (realserver: string) => number;
  /** Whether the sorry server is replacing the realservers. */
  readonly isSorryActive: boolean;
  /** Whether the realserver could serve, but waits as a standby or for the fail-back. */
  readonly isWaiting: (realserver: string) => boolean;
  readonly isSuspect: (realserver: string) => boolean;
  /** Whether the service has its quorum without standbys. */
  readonly hasFailedBack: boolean;
}

/** Health and policies identify a destination by its label (see destination-label.ts), and overrides by its name. */
export interface TableInputs {
  readonly getHealth: (service: string, realserver: string) => RealserverHealth;
  /**
   * Returns the service-wide decisions (fail-open, slow start, sorry server) for a service. If this function is
   * omitted, each realserver's health status takes effect immediately.
   */
  readonly policy?: (service: string) => ServicePolicy;
  readonly overrides: readonly Override[];
  /** The current time in epoch ms, used to expire overrides. */
  readonly wallMs: number;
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
export function isTimeDependent(service: ServiceConfig, { getHealth, policy }: TableInputs): boolean {
  const { slowStartMs, onFail, realservers } = service;
  const waitMs = onFail.action === 'quiesce' ? 0 : onFail.afterMs;
  const { servedMs } = policy?.(service.name) ?? DEFAULT_POLICY;
  const labels = realservers.map((destination) => getDestinationLabel(service, destination));
  return labels.some(
    (name) =>
      (slowStartMs > 0 && servedMs(name) < slowStartMs) || (waitMs > 0 && getHealth(service.name, name).forMs < waitMs),
  );
}

interface KernelService {
  readonly id: ServiceId;
  /** The realserver port to use in DR and TUN mode. */
  readonly port: number;
}

/**
 * Returns the IPVS services for one configured service: one for each address and port on which it listens. A fwmark
 * service is the exception and becomes a single IPVS service. That service uses port 0, so packets keep their port.
 */
function listKernelServices(service: ServiceConfig): KernelService[] {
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
  const { suspects, scale } = entries;
  return {
    name: service.name,
    service: toIpvsService(service, id),
    destinations,
    ...(service.announced &&
      service.scheduler === 'mh' && {
        destinations: destinations.toSorted(compareDestinations),
        hashWeights: listHashWeights(service, port, inputs),
      }),
    removed,
    ...(resets.length > 0 && { resets }),
    ...(suspects.length > 0 && { suspects }),
    ...(scale > 1 && { weightScale: scale }),
    ...(id.kind === 'mark' && listProtocols(service).includes('udp') ? { marksUdp: true } : {}),
    drain: { timeoutMs: service.drain.timeoutMs, waitForPersistent: service.drain.persistent === 'wait' },
  };
}

function listHashWeights(service: ServiceConfig, port: number, { overrides, wallMs }: TableInputs): HashWeights {
  return new Map(
    service.realservers.map(({ name, address, weight }) => [
      destinationKey({ address, port }),
      findOverride(overrides, name, service.name, wallMs)?.weight || weight,
    ]),
  );
}

function buildRealserverEntries(
  service: ServiceConfig,
  id: ServiceId,
  port: number,
  inputs: TableInputs,
  policy: ServicePolicy,
): DestinationLists & Record<'resets' | 'suspects', readonly IpvsDestination[]> & { readonly scale: number } {
  const destinations: IpvsDestination[] = [];
  const removed: IpvsDestination[] = [];
  const resets: IpvsDestination[] = [];
  const suspects: IpvsDestination[] = [];
  const [isSticky, scale] = [hasStickyClients(service, id), getWeightScale(service)];
  for (const destination of service.realservers) {
    if (destination.unused) continue;
    const weight = computeWeight(service, destination, inputs, policy, { isSticky, scale });
    if (weight === 'leaving') continue;
    const entry = toIpvsDestination(service, destination, port, typeof weight === 'number' ? weight : 0);
    (weight === 'removed' ? removed : destinations).push(entry);
    if (weight === 'reset') resets.push(entry);
    if (weight === 'suspect') suspects.push(entry);
  }
  return { destinations, removed, resets, suspects, scale };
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
 * Returns the weight of a destination, or how it leaves the table.
 * @returns `removed` to delete it immediately; `leaving` to set weight 0 and delete it when its connections have
 * ended; `reset` to set weight 0 and end its connections; `suspect` to set weight 0 for a moment
 */
function computeWeight(
  service: ServiceConfig,
  destination: DestinationConfig,
  { getHealth, overrides, wallMs }: TableInputs,
  policy: ServicePolicy,
  { isSticky, scale }: { readonly isSticky: boolean; readonly scale: number },
): number | 'removed' | 'leaving' | 'reset' | 'suspect' {
  const name = getDestinationLabel(service, destination);
  const health = getHealth(service.name, name);
  const { verdict, weight, lacksRole } = health;
  const overrideWeight = findOverride(overrides, destination.name, service.name, wallMs)?.weight;
  const startsUp = verdict === 'unknown' && service.start === 'up' && !lacksRole;
  const isAlive = verdict === 'up' || startsUp || policy.isFailOpen(name);
  const action = isAlive ? undefined : chooseFailAction(service, health, isSticky, overrideWeight === 0);
  if (action !== undefined) return action;
  if (destination.standby && policy.hasFailedBack && service.failBack?.connections === 'reset') return 'reset';
  if (policy.isSorryActive) return quiescesRealservers(service) || overrideWeight === 0 ? 0 : 'leaving';
  if (!isAlive || policy.isWaiting(name)) return 0;
  if (policy.isSuspect(name)) return 'suspect';
  if (overrideWeight !== undefined) return overrideWeight * scale;
  return computeRampedWeight((weight ?? destination.weight) * scale, policy.servedMs(name), service.slowStartMs);
}

function chooseFailAction(
  { onFail: { action, afterMs } }: ServiceConfig,
  { verdict, forMs, hasFailed }: RealserverHealth,
  isSticky: boolean,
  isDrained: boolean,
): 'removed' | 'reset' | undefined {
  if (verdict !== 'down') return undefined;
  if (action === 'reset') return hasFailed && forMs >= afterMs ? 'reset' : undefined;
  // Keep a drained realserver in the table even if it fails, because its connections continue and the drain's progress
  // is read from the table. Remove it only if weight 0 would not move its clients to another realserver (`isSticky`).
  const isDue = action === 'remove' ? forMs >= afterMs : isSticky;
  return isDue && (!isDrained || isSticky) ? 'removed' : undefined;
}

/**
 * Converts a configured destination to an IPVS destination. The kernel ignores the destination port in DR and TUN mode.
 * In these modes the service's listening port is used, as in ipvsadm and keepalived.
 */
function toIpvsDestination(
  service: ServiceConfig,
  destination: DestinationConfig,
  listenerPort: number,
  weight: number,
): IpvsDestination {
  const port = service.mode === 'nat' ? (destination.port ?? listenerPort) : listenerPort;
  const tunnel = service.mode === 'tun' ? toIpvsTunnel(service) : null;
  return { ...createDestination({ address: destination.address, port }, service.mode, tunnel, destination), weight };
}

/** Converts the configured tunnel to the form that the kernel reports. */
export function toIpvsTunnel({ tunnel }: Pick<ServiceConfig, 'tunnel'>): Tunnel {
  return {
    type: tunnel.type,
    port: tunnel.type === 'gue' ? tunnel.port : 0,
    checksum: tunnel.type !== 'ipip' && tunnel.checksum ? 'full' : 'none',
  };
}
