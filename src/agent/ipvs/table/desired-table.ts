/**
 * What the kernel's IPVS table shall hold: configuration × verdicts × overrides. Pure; the diff with what it does hold is in
 * diff.ts.
 */

import { getFamily } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { waitsForPersistentClients } from '../../../model/config/drain-policy.ts';
import type { DestinationConfig, Listener, ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { IpvsDestination, IpvsService, ServiceId, Tunnel } from '../../wire/ipvs.ts';
import { findOverride, type Override } from './override.ts';
import { computeRampedWeight } from './slow-start.ts';
import { buildSorryDestinations, quiescesRealservers } from './sorry-server.ts';

export interface DesiredService {
  /** The topology's name for it. */
  readonly name: string;
  readonly service: IpvsService;
  readonly destinations: readonly IpvsDestination[];
  /** Configured, but failed for so long that they shall be out of the table, connections or not (`on_fail: remove`). */
  readonly removed: readonly IpvsDestination[];
  /** Of a service on a mark, which says nothing of protocols: UDP gets that mark. */
  readonly marksUdp?: true;
  /** How a destination that leaves the configuration is let go. */
  readonly drain: { readonly timeoutMs: number; readonly waitForPersistent: boolean };
}

/** What the checks say of a realserver in a service. */
export interface RealserverHealth {
  readonly verdict: 'up' | 'down' | 'unknown';
  /** How long the verdict has been so. */
  readonly forMs: number;
  /** What a check wants (`sets_weight`); null: what is configured. */
  readonly weight?: number | null;
}

/** What a service as a whole makes of the verdicts. */
export interface ServicePolicy {
  /** It serves though its checks fail (`fail_open`). */
  readonly isFailOpen: (realserver: string) => boolean;
  /** How long it has been given connections (`slow_start`). */
  readonly servedMs: (realserver: string) => number;
  /** The sorry server has the place of the realservers. */
  readonly isSorryActive: boolean;
}

export interface TableInputs {
  readonly getHealth: (service: string, realserver: string) => RealserverHealth;
  /** Without one, each verdict counts as it is, at once. */
  readonly policy?: (service: string) => ServicePolicy;
  readonly overrides: readonly Override[];
  /** Epoch ms, for what expires. */
  readonly wallMs: number;
}

export function buildDesiredTable(config: Pick<Config, 'services'>, inputs: TableInputs): DesiredService[] {
  return config.services.flatMap((service) =>
    listKernelServices(service).map(({ id, port }) => buildDesiredService(service, id, port, inputs)),
  );
}

/** Whether what a service shall have changes by the mere passing of time: in a slow start, or before a removal that waits. */
export function isTimeDependent(service: ServiceConfig, { getHealth, policy }: TableInputs): boolean {
  const { slowStartMs, onFail, realservers } = service;
  const waitMs = onFail.action === 'remove' ? onFail.afterMs : 0;
  const { servedMs } = policy?.(service.name) ?? DEFAULT_POLICY;
  return realservers.some(
    ({ name }) =>
      (slowStartMs > 0 && servedMs(name) < slowStartMs) || (waitMs > 0 && getHealth(service.name, name).forMs < waitMs),
  );
}

interface KernelService {
  readonly id: ServiceId;
  /** What DR and TUN must use as the realserver's port. */
  readonly port: number;
}

/** One a listener; with a mark one for them all, whose port is 0: the packet keeps its own. */
function listKernelServices(service: ServiceConfig): KernelService[] {
  const [first] = service.listen;
  if (service.mark !== null && first !== undefined) {
    return [{ id: { kind: 'mark', mark: service.mark, family: getFamily(first.address) }, port: 0 }];
  }
  return service.listen.map((listener) => ({ id: toServiceId(listener), port: listener.port }));
}

function toServiceId({ protocol, address, port }: Listener): ServiceId {
  return { kind: 'address', protocol, address, port };
}

const DEFAULT_POLICY: ServicePolicy = {
  isFailOpen: () => false,
  servedMs: () => Number.POSITIVE_INFINITY,
  isSorryActive: false,
};

function buildDesiredService(service: ServiceConfig, id: ServiceId, port: number, inputs: TableInputs): DesiredService {
  const policy = inputs.policy?.(service.name) ?? DEFAULT_POLICY;
  // First, so that it is there before the realservers go.
  const destinations: IpvsDestination[] = policy.isSorryActive
    ? buildSorryDestinations(service, port, toIpvsTunnel(service))
    : [];
  const removed: IpvsDestination[] = [];
  const isSticky = hasStickyClients(service, id);
  for (const destination of service.realservers) {
    const weight = computeWeight(service, destination, inputs, policy, isSticky);
    if (weight === 'leaving') continue;
    const list = weight === 'removed' ? removed : destinations;
    list.push(toIpvsDestination(service, destination, port, weight === 'removed' ? 0 : weight));
  }
  return {
    name: service.name,
    service: toIpvsService(service, id),
    destinations,
    removed,
    ...(id.kind === 'mark' && service.listen.some(({ protocol }) => protocol === 'udp') ? { marksUdp: true } : {}),
    drain: { timeoutMs: service.drain.timeoutMs, waitForPersistent: service.drain.persistent === 'wait' },
  };
}

function toIpvsService(service: ServiceConfig, id: ServiceId): IpvsService {
  const { scheduler, persistence } = service;
  // Flags 1 and 2 have a meaning only there; elsewhere they would be a difference that is none.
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
 * Whether clients stay with a realserver at weight 0, so that a dead one has to go from the table: persistent ones that are waited
 * for, and whoever goes on sending UDP from one port. That has no beginning at which the kernel would choose anew.
 */
function hasStickyClients(service: ServiceConfig, id: ServiceId): boolean {
  const protocols = id.kind === 'address' ? [id.protocol] : service.listen.map(({ protocol }) => protocol);
  return (
    waitsForPersistentClients(service) || (!service.onePacket && protocols.every((protocol) => protocol === 'udp'))
  );
}

/**
 * @param isSticky - see {@link holdsOn}
 * @returns `removed`: out at once; `leaving`: weight 0, and out when its connections are
 */
function computeWeight(
  service: ServiceConfig,
  destination: DestinationConfig,
  { getHealth, overrides, wallMs }: TableInputs,
  { isFailOpen, servedMs, isSorryActive }: ServicePolicy,
  isSticky: boolean,
): number | 'removed' | 'leaving' {
  const { name, weight: configured } = destination;
  const { verdict, forMs, weight } = getHealth(service.name, name);
  const overrideWeight = findOverride(overrides, name, service.name, wallMs)?.weight;
  const isAlive = verdict === 'up' || (verdict === 'unknown' && service.start === 'up') || isFailOpen(name);
  const { action, afterMs } = service.onFail;
  const shouldRemove = verdict === 'down' && (action === 'remove' ? forMs >= afterMs : isSticky);
  // Whoever is drained stays in the table while that does no harm: its connections go on, and their countdown is read there.
  if (!isAlive && shouldRemove && (overrideWeight !== 0 || isSticky)) return 'removed';
  if (isSorryActive) return quiescesRealservers(service) || overrideWeight === 0 ? 0 : 'leaving';
  if (!isAlive) return 0;
  return overrideWeight ?? computeRampedWeight(weight ?? configured, servedMs(name), service.slowStartMs);
}

/** The kernel takes any port for DR and TUN and never uses it; the listener's is what ipvsadm and keepalived write there. */
function toIpvsDestination(
  service: ServiceConfig,
  destination: DestinationConfig,
  listenerPort: number,
  weight: number,
): IpvsDestination {
  return {
    address: destination.address,
    port: service.mode === 'nat' ? (destination.port ?? listenerPort) : listenerPort,
    forward: service.mode,
    weight,
    upperThreshold: destination.upperThreshold,
    lowerThreshold: destination.lowerThreshold,
    tunnel: service.mode === 'tun' ? toIpvsTunnel(service) : null,
  };
}

/** As the kernel has it. */
export function toIpvsTunnel({ tunnel }: Pick<ServiceConfig, 'tunnel'>): Tunnel {
  return {
    type: tunnel.type,
    port: tunnel.type === 'gue' ? tunnel.port : 0,
    checksum: tunnel.type !== 'ipip' && tunnel.checksum ? 'full' : 'none',
  };
}
