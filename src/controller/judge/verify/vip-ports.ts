/** Compares the ports on which two directors accept requests for a VIP that has no service. Does no I/O. */

import { type Address, getFamily } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { acceptsRequestsFor, type ListeningSocket } from '../../host/facts/listening-sockets.ts';
import { formatInstanceNames } from './path-finding.ts';
import { listMovingServices } from './target-objections.ts';

/** The start of ip_local_port_range. A wildcard socket above it is usually a client, or has a random port. */
const FIRST_EPHEMERAL_PORT = 32_768;

export interface VipPort {
  readonly vip: Address;
  /** For example `TCP port 443`. */
  readonly label: string;
  /** Whether the program has bound the VIP itself, and not the wildcard address. */
  readonly isBoundToVip: boolean;
}

/** Returns the VIPs of instances that move together, or none if IPVS serves one of them. */
export function listApplicationVips(config: Config, names: readonly string[]): Address[] {
  const moving = config.instances.filter(({ name }) => names.includes(name));
  const vips = moving.flatMap((own) => [...own.vips, ...own.extraVips]).map(({ address }) => address);
  return listMovingServices(config, { instances: names }).length > 0 ? [] : vips;
}

/** Lists the ports that `having` accepts for the VIPs, and `lacking` does not. */
export function listMissingPorts(
  vips: readonly Address[],
  having: readonly ListeningSocket[],
  lacking: readonly ListeningSocket[],
): VipPort[] {
  return vips.flatMap((vip) => {
    const list = (sockets: readonly ListeningSocket[]): [string, VipPort][] =>
      sockets
        .filter((own) => acceptsRequestsFor(own, vip) && (own.address === vip || own.port < FIRST_EPHEMERAL_PORT))
        .map(({ protocol, port, address }) => {
          const label = `${protocol.toUpperCase()} port ${port}`;
          return [label, { vip, label, isBoundToVip: address === vip }];
        });
    const present = new Map(list(lacking));
    return [...new Map(list(having)).values()].filter(({ label }) => !present.has(label));
  });
}

/** Returns for example `TCP port 80 and TCP port 443 of 192.0.2.100`. */
export function formatVipPorts(ports: readonly VipPort[]): string {
  const labels = [...new Set(ports.map(({ label }) => label))];
  return `${formatInstanceNames(labels)} of ${formatInstanceNames([...new Set(ports.map(({ vip }) => vip))])}`;
}

export function getNonlocalBindKey(vip: Address): string {
  return `net.ipv${getFamily(vip)}.ip_nonlocal_bind`;
}
