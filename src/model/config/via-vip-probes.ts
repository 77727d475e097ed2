/**
 * Lists the probes of health checks with `via: vip`, and selects their source addresses. Such a probe, called an
 * in-path probe in the code, connects to the VIP like a client. A dedicated firewall mark makes IPVS on this director
 * forward the probe to one specific realserver.
 */

import { type Address, commonPrefixLength, type Family, getFamily } from '../address.ts';
import type { Config, DirectorConfig } from './config.ts';
import { CHECK_KINDS, type CheckConfig } from './health-check.ts';
import type { Listener } from './listen-address-schema.ts';
import { acceptsPort, hasSeveralPorts } from './listeners.ts';
import type { Mode, ServiceConfig } from './virtual-service.ts';

/**
 * Describes how IPVS forwards a health check that goes through the VIP: to which realserver, and with which forwarding
 * method. Each such path has one firewall mark, which all services that use the path share.
 */
export interface ProbePath {
  readonly family: Family;
  readonly address: Address;
  /** The port that NAT translates to; 0 leaves the port unchanged. */
  readonly port: number;
  readonly mode: Mode;
  /** Tunnel settings in mode `tun`, otherwise null. */
  readonly tunnel: ServiceConfig['tunnel'] | null;
}

/** A realserver or sorry server, with its health checks. */
export interface CheckedServer {
  readonly address: Address;
  readonly port: number | null;
  readonly checks: readonly CheckConfig[];
}

export interface ProbeEndpoint {
  readonly protocol: 'tcp' | 'udp';
  readonly address: Address;
  readonly port: number;
}

/**
 * Returns the VIPs and ports that a health check with `via: vip` connects to. These are the service's `listen` entries
 * that use the check's protocol. If the check specifies a port, the entry must accept that port too.
 */
export function listProbeEndpoints({ kind, target }: CheckConfig, listen: readonly Listener[]): ProbeEndpoint[] {
  const protocol = CHECK_KINDS[kind].protocol;
  if (protocol === null) return [];
  return listen
    .filter((listener) => listener.protocol === protocol)
    .filter((listener) => (target.port === null ? !hasSeveralPorts(listener) : acceptsPort(listener, target.port)))
    .map(({ address, port }) => ({ protocol, address, port: target.port ?? port }));
}

export function buildProbePath(
  mode: Mode,
  tunnel: ServiceConfig['tunnel'],
  { address, port }: CheckedServer,
  vip: Address,
): ProbePath {
  return {
    family: getFamily(vip),
    address,
    port: mode === 'nat' ? (port ?? 0) : 0,
    mode,
    tunnel: mode === 'tun' ? tunnel : null,
  };
}

/** Returns a unique key for the path, such as `dr 10.77.1.21`. It is the same on every director. */
export function formatPathKey({ family, address, port, mode, tunnel }: ProbePath): string {
  const via = tunnel === null ? mode : `${mode} ${tunnel.type} ${tunnel.port} ${tunnel.checksum}`;
  const familySuffix = getFamily(address) === family ? '' : ` of IPv${family}`;
  return `${via} ${address}${port === 0 ? '' : ` ${port}`}${familySuffix}`;
}

/**
 * A health check probe that goes through the VIP. `endpoint` is the VIP and port that the probe connects to. `path` is
 * the realserver and forwarding method that IPVS uses for it. Together they determine the probe's IPVS connection
 * entry.
 */
export interface InPathProbe {
  readonly path: ProbePath;
  readonly endpoint: ProbeEndpoint;
}

/** Lists the probes of all checks with `via: vip` in all services, without duplicates. */
export function listInPathProbes(services: readonly ServiceConfig[]): InPathProbe[] {
  const found = new Map<string, InPathProbe>();
  for (const { listen, mode, tunnel, realservers, sorry } of services) {
    const hosts = [
      ...realservers.map((realserver) => ({ asked: realserver as CheckedServer, mode })),
      ...(sorry?.kind === 'host' ? [{ asked: sorry as CheckedServer, mode: sorry.mode }] : []),
    ];
    for (const host of hosts) {
      for (const check of host.asked.checks.filter(({ target }) => target.via === 'vip')) {
        for (const endpoint of listProbeEndpoints(check, listen)) {
          const path = buildProbePath(host.mode, tunnel, host.asked, endpoint.address);
          found.set(`${formatPathKey(path)}\n${JSON.stringify(endpoint)}`, { path, endpoint });
        }
      }
    }
  }
  return [...found.values()];
}

type Dip = DirectorConfig['dips'][number];

/**
 * Selects the source address of a probe through the VIP. Among the director's own addresses (`dip`) in the VIP's
 * family, the function picks the address that shares the longest prefix with the realserver. Without an explicit
 * source, the kernel on the MASTER would use the VIP as the source. In DR and TUN mode, the realserver also has the
 * VIP, so its replies would never leave the realserver.
 */
export function selectProbeSource(
  { dips }: Pick<DirectorConfig, 'dips'>,
  { family, address }: Pick<ProbePath, 'family' | 'address'>,
): Dip | undefined {
  const sharedBits = (dip: Dip): number => commonPrefixLength(dip.address, address);
  return dips.filter((dip) => getFamily(dip.address) === family).toSorted((a, b) => sharedBits(b) - sharedBits(a))[0];
}

/** Returns the range of firewall marks that is reserved for the agent. The range excludes 0, which means "no mark". */
export function getReservedMarks({ probeMarks: { base, prefixLength } }: Config['ipvs']): {
  first: number;
  last: number;
} {
  return { first: Math.max(1, base), last: base + 2 ** (32 - prefixLength) - 1 };
}

/**
 * Returns how many of the reserved firewall marks are available for health checks that go through the VIP. One mark per
 * VRRP instance, at the end of the range, is set aside for an extension to VRRP: after a planned failover, the new
 * MASTER forwards existing connections to the old MASTER, and uses that mark to select their packets.
 */
export function countProbeMarks({ ipvs, instances }: Pick<Config, 'ipvs' | 'instances'>): number {
  const { first, last } = getReservedMarks(ipvs);
  return Math.max(0, last - first + 1 - instances.length);
}

/**
 * The source ports of health checks that go through the VIP. They are above Linux's ephemeral range
 * (ip_local_port_range ends at 60999), so other programs do not normally use them. Otherwise a check could match
 * another program's leftover IPVS connection entry and reach the wrong realserver.
 */
export const PROBE_PORTS = { first: 61_000, last: 65_535 } as const;

/** Whether a connection from this address and port is a probe that a director has sent through a VIP. */
export function isProbeSource({ directors }: Pick<Config, 'directors'>, address: Address, port: number): boolean {
  return port >= PROBE_PORTS.first && directors.some(({ dips }) => dips.some((dip) => dip.address === address));
}

/**
 * The number of source ports reserved for checking one realserver through one VIP and port. IPVS remembers a closed
 * connection for a while, and may send a new one from the same source port to the same realserver. Each realserver and
 * forwarding method therefore has its own ports.
 */
export const PORTS_PER_PATH = 4;

/**
 * The maximum number of realservers that can be health-checked through one VIP and port. The available source ports set
 * this limit.
 */
export const MAX_PATHS_PER_LISTENER = Math.floor((PROBE_PORTS.last - PROBE_PORTS.first + 1) / PORTS_PER_PATH);
