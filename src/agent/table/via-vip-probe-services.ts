/**
 * Builds the IPVS services that carry `via: vip` probes. Each probe path (the route to one realserver) gets a fwmark
 * service. That service has only that realserver, and uses the same forwarding method as the service that clients use.
 * The kernel looks up marks before addresses (net/netfilter/ipvs/ip_vs_ctl.c, ip_vs_service_find). A marked probe to a
 * VIP therefore reaches that realserver, regardless of the scheduler and weights of the VIP's own service. Does no I/O.
 */

import type { Config } from '../../model/config/config.ts';
import { countProbeMarks, getReservedMarks, type ProbePath } from '../../model/config/via-vip-probes.ts';
import { type DesiredService, toIpvsTunnel } from '../../model/table/desired-table.ts';
import {
  createDestination,
  type DestinationEntry,
  destinationKey,
  type IpvsDestination,
  isSameDestination,
  type ServiceId,
} from '../../model/table/ipvs.ts';

export function getInPathServiceId({ family }: ProbePath, mark: number): ServiceId {
  return { kind: 'mark', mark, family };
}

export function buildInPathService(path: ProbePath, mark: number): DesiredService {
  return {
    name: `probes of ${path.address}`,
    service: {
      id: getInPathServiceId(path, mark),
      scheduler: 'rr',
      onePacket: false,
      schedulerFallback: false,
      schedulerPort: false,
      persistence: null,
    },
    destinations: [buildInPathDestination(path)],
    removed: [],
    // No drain is needed: the remaining entries belong to probes, not to clients.
    drain: { timeoutMs: 0, waitForPersistent: false },
  };
}

function buildInPathDestination(path: ProbePath): IpvsDestination {
  return createDestination(path, path.mode, path.tunnel && toIpvsTunnel({ tunnel: path.tunnel }));
}

/** Whether IPVS forwards the `via: vip` probes of `path` to the intended realserver and to no other realserver. */
export function isPathIntact(path: ProbePath, found: readonly DestinationEntry[]): boolean {
  const expected = buildInPathDestination(path);
  const serving = found.map(({ destination }) => destination).filter(({ weight }) => weight > 0);
  const [only, ...others] = serving;
  if (only === undefined || others.length > 0) return false;
  return destinationKey(only) === destinationKey(expected) && isSameDestination(only, expected);
}

/**
 * Returns the firewall mark with the given index among the marks for `via: vip` probes. Returns undefined if the index
 * is out of range.
 */
export function getProbeMark(config: Pick<Config, 'ipvs' | 'instances'>, number: number): number | undefined {
  return number < countProbeMarks(config) ? getReservedMarks(config.ipvs).first + number : undefined;
}
