/**
 * Value types for IPVS: services, destinations, counters and table changes. A service in the kernel is identified
 * either by protocol, address and port, or by a firewall mark (ipvsadm(8)). The netlink encoding is in ipvs-codec.ts.
 */
import { type Address, compareAddresses, type Family, formatEndpoint, getFamily } from '../address.ts';

export type ServiceId =
  | {
      readonly kind: 'address';
      readonly protocol: 'tcp' | 'udp' | 'sctp';
      readonly address: Address;
      readonly port: number;
    }
  | { readonly kind: 'mark'; readonly mark: number; readonly family: Family };

export interface IpvsService {
  readonly id: ServiceId;
  readonly scheduler: string;
  readonly onePacket: boolean;
  /** Scheduler flag 1. For the sh and mh schedulers, this is the `fallback` option. */
  readonly schedulerFallback: boolean;
  /** Scheduler flag 2. For the sh and mh schedulers, this is the `port` option. */
  readonly schedulerPort: boolean;
  /**
   * The persistence settings, or null if the service is not persistent. Clients whose addresses share the first
   * `prefixLength` bits count as one client (use 32 or 128 for single addresses). `timeoutMs` is a multiple of 1000.
   */
  readonly persistence: { readonly timeoutMs: number; readonly prefixLength: number } | null;
}

/** How IPVS forwards packets to a realserver. Only the kernel itself sets `local` and `bypass`. */
export type Forwarding = 'dr' | 'nat' | 'tun' | 'local' | 'bypass';

export interface Tunnel {
  readonly type: 'ipip' | 'gue' | 'gre';
  /** The UDP port for GUE, otherwise 0. */
  readonly port: number;
  readonly checksum: 'none' | 'full' | 'remote';
}

export interface DestinationId {
  readonly address: Address;
  readonly port: number;
}

export interface IpvsDestination extends DestinationId {
  readonly forward: Forwarding;
  readonly weight: number;
  /** The connection limit, or 0 for no limit. */
  readonly upperThreshold: number;
  readonly lowerThreshold: number;
  /** The tunnel settings if `forward` is `tun`, otherwise null. */
  readonly tunnel: Tunnel | null;
}

/** @param settings - a configured realserver, or other settings than weight 1 without limits */
export function createDestination(
  { address, port }: DestinationId,
  forward: Forwarding,
  tunnel: Tunnel | null = null,
  { weight = 1, upperThreshold = 0, lowerThreshold = 0 }: Partial<Omit<IpvsDestination, 'port'>> = {},
): IpvsDestination {
  return { address, port, forward, weight, upperThreshold, lowerThreshold, tunnel: forward === 'tun' ? tunnel : null };
}

/** Compares the settings of two destinations that have the same address and port. */
export function isSameDestination(left: IpvsDestination, right: IpvsDestination): boolean {
  return (
    left.forward === right.forward &&
    left.weight === right.weight &&
    left.upperThreshold === right.upperThreshold &&
    left.lowerThreshold === right.lowerThreshold &&
    left.tunnel?.type === right.tunnel?.type &&
    left.tunnel?.port === right.tunnel?.port &&
    left.tunnel?.checksum === right.tunnel?.checksum
  );
}

/** The traffic counters of an IPVS service or destination since it was created. The values are exact up to 2^53. */
export interface IpvsStats {
  readonly connections: number;
  readonly inPackets: number;
  readonly outPackets: number;
  readonly inBytes: number;
  readonly outBytes: number;
}

export interface DestinationEntry {
  /**
   * The traffic rates per second, as the kernel estimates them over the last 8 s (net/netfilter/ipvs/ip_vs_est.c).
   * Absent if all rates are 0.
   */
  readonly rates?: IpvsStats;
  readonly destination: IpvsDestination;
  readonly active: number;
  readonly inactive: number;
  readonly persistent: number;
  readonly stats: IpvsStats;
}

export interface ServiceEntry {
  readonly service: IpvsService;
  readonly stats: IpvsStats;
  readonly destinations: readonly DestinationEntry[];
}

export type IpvsChange =
  | { readonly op: 'new-service' | 'set-service'; readonly service: IpvsService }
  | { readonly op: 'delete-service'; readonly id: ServiceId }
  | {
      readonly op: 'new-destination' | 'set-destination';
      readonly id: ServiceId;
      readonly destination: IpvsDestination;
    }
  | { readonly op: 'delete-destination'; readonly id: ServiceId; readonly destination: DestinationId };

/** The connection timeouts that apply to all IPVS services, in milliseconds. Each value is a multiple of 1000. */
export interface IpvsTimeouts {
  readonly tcpMs: number;
  readonly tcpFinMs: number;
  readonly udpMs: number;
}

/** A connection sync daemon (ipvsadm --start-daemon). */
export interface SyncDaemon {
  readonly role: 'master' | 'backup';
  readonly interface: string;
  readonly id: number;
  /** The maximum size of a sync message in bytes, or 0 for the kernel's default. */
  readonly maxlen: number;
  readonly group: Address;
  readonly port: number;
  readonly ttl: number;
}

export function getServiceFamily(id: ServiceId): Family {
  return id.kind === 'mark' ? id.family : getFamily(id.address);
}

/**
 * Returns a string that uniquely identifies a kernel service, for map keys and messages: `tcp 10.77.1.100:80`, `tcp
 * [2001:db8::1]:80`, `fwm 5`, `fwm6 5`.
 */
export function serviceKey(id: ServiceId): string {
  if (id.kind === 'mark') return `${id.family === 4 ? 'fwm' : 'fwm6'} ${id.mark}`;
  return `${id.protocol} ${destinationKey(id)}`;
}

/**
 * Returns a string that identifies a realserver within an IPVS service, such as `10.77.1.21:80` or `[2001:db8::1]:80`.
 */
export function destinationKey({ address, port }: DestinationId): string {
  return formatEndpoint(address, port);
}

/** The order in which all directors add the destinations of an announced mh service. */
export function compareDestinations(left: IpvsDestination, right: IpvsDestination): number {
  return compareAddresses(left.address, right.address) || left.port - right.port;
}

/** The weights from which the kernel builds an mh table, by destination key. */
export type HashWeights = ReadonlyMap<string, number>;
