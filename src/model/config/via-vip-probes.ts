/**
 * Lists the probes of health checks with `via: vip`, and selects their source addresses. Such a probe, called an
 * in-path probe in the code, connects to the VIP like a client. A dedicated firewall mark makes IPVS on this director
 * forward the probe to one specific realserver.
 */

import { type Address, commonPrefixLength, type Family, getFamily } from '../address.ts';
import { CHECK_KINDS } from './check-kinds.ts';
import type { Config, DirectorConfig } from './config.ts';
import type { CheckConfig } from './health-check.ts';
import type { Listener } from './listener.ts';
import type { Mode, ServiceConfig } from './virtual-service.ts';

/**
 * A probe path: the way in which IPVS forwards probes to one realserver. Each path needs one firewall mark. All
 * services and listeners that use the path share this mark.
 */
export interface ProbePath {
  /** Address family of the VIP. */
  readonly family: Family;
  /** Address of the realserver. */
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
 * Returns the listeners that a check with `via: vip` probes. These are all listeners with the check's protocol. If the
 * check specifies a port, the port must match too.
 */
export function listProbeEndpoints({ kind, target }: CheckConfig, listen: readonly Listener[]): ProbeEndpoint[] {
  const protocol = CHECK_KINDS[kind].protocol;
  if (protocol === null) return [];
  return listen
    .filter((listener) => listener.protocol === protocol)
    .filter(({ port }) => port === 0 || target.port === null || target.port === port)
    .map(({ address, port }) => ({ protocol, address, port: target.port ?? port }))
    .filter(({ port }) => port !== 0);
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
 * A probe through the VIP: the listener that it connects to, and the way in which IPVS forwards it to a realserver
 * (`path`). The probe's IPVS connection entry depends on both.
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
  { family, address }: ProbePath,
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
 * Counts the reserved firewall marks that are available for probes. The last marks of the reserved range, one per VRRP
 * instance, are not available. During a planned failover, the new MASTER uses those last marks to forward existing
 * connections to the previous MASTER.
 */
export function countProbeMarks({ ipvs, instances }: Pick<Config, 'ipvs' | 'instances'>): number {
  const { first, last } = getReservedMarks(ipvs);
  return Math.max(0, last - first + 1 - instances.length);
}

/**
 * The source ports of probes that go through the VIP. They are above Linux's ephemeral range (ip_local_port_range ends
 * at 60999). An IPVS connection entry left by another program therefore cannot send a probe to the wrong realserver.
 */
export const PROBE_PORTS = { first: 61_000, last: 65_535 } as const;

/**
 * The number of source ports that are reserved for probing one realserver through one listener. A port is never used
 * for another realserver or forwarding method, so a leftover IPVS connection entry always leads to the same realserver.
 */
export const PORTS_PER_PATH = 4;

/** The maximum number of realservers that can be probed through one listener. */
export const MAX_PATHS_PER_LISTENER = Math.floor((PROBE_PORTS.last - PROBE_PORTS.first + 1) / PORTS_PER_PATH);
