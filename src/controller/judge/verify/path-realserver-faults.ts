/** Asks a realserver whether it can accept a request: it has the address, and a program listens on the port. */
import type { Address } from '../../../model/address.ts';
import type { Mode } from '../../../model/config/virtual-service.ts';
import type { FindingCode } from '../../../model/finding-table.ts';
import { findCapture } from '../../../model/firewall/captured-traffic.ts';
import type { PathProbeResult } from '../../../model/status/path-probe-report.ts';
import { ALL_RULES, firewallFact } from '../../host/facts/firewall.ts';
import { acceptsRequestsFor, type ListeningSocket, listeningSocketsFact } from '../../host/facts/listening-sockets.ts';
import { routingFact } from '../../host/facts/route-lookup.ts';
import { formatNames } from './path-finding.ts';
import type { HostReader } from './path-host-reader.ts';

export interface RealserverFault {
  /** null if the fault only explains a failed probe, and is no finding by itself. */
  readonly code: FindingCode | null;
  readonly message: string;
  readonly hints: readonly string[];
}

/** @throws Error if the realserver cannot be asked */
export async function findRealserverFault(
  hosts: HostReader,
  mode: Mode,
  result: PathProbeResult,
): Promise<RealserverFault | undefined> {
  const { realserver, rip, vip } = result;
  const { addresses } = await hosts.read(realserver, routingFact, null);
  const has = (wanted: string): boolean => addresses.some(({ address }) => address === wanted);
  if (addresses.length === 0) return undefined;
  if (!has(rip))
    return {
      code: null,
      message: `${realserver} does not have the address ${rip}, so the request may have gone to another host`,
      hints: [`correct realservers.${realserver}.rip in the topology`],
    };
  if (mode !== 'nat' && !has(vip))
    return {
      code: 'path.vip_missing',
      message: `${realserver} does not have the VIP ${vip}`,
      hints: [`lvsctl apply --limit ${realserver}`],
    };
  return findMissingListener(hosts, (mode === 'nat' ? rip : vip) as Address, result);
}

async function findMissingListener(
  hosts: HostReader,
  address: Address,
  { service, realserver, rip, protocol, realserverPort: port }: PathProbeResult,
): Promise<RealserverFault | undefined> {
  if (port === 0 || protocol === 'sctp') return undefined;
  const [sockets, { natTables: tables }] = await Promise.all([
    hosts.read(realserver, listeningSocketsFact, null),
    hosts.read(realserver, firewallFact, ALL_RULES),
  ]);
  const bound = sockets.filter((socket) => socket.protocol === protocol && socket.port === port);
  // A container with a published port gets its requests through a NAT rule, and needs no socket on the host.
  const isPublished = findCapture(tables, { protocol, address, port, device: undefined }) !== undefined;
  if (isPublished || bound.some((socket) => acceptsRequestsFor(socket, address))) return undefined;
  const missing = `nothing is listening on ${address} port ${port} on ${realserver}`;
  if (findCapture(tables, { protocol, address: rip as Address, port, device: undefined })?.isCertain)
    return {
      code: 'path.not_listening',
      message: `${missing}; the port is published only on ${rip}`,
      hints: [`publish the port of the container on ${address} too, or on all addresses`],
    };
  return bound.length === 0
    ? {
        code: 'path.not_listening',
        message: missing,
        hints: [
          `ssh ${realserver} systemctl --failed   # lists failed units; then start the program that serves ${service}`,
        ],
      }
    : {
        code: 'path.not_listening',
        message: `${missing}; the port is bound only to ${formatNames(bound.map(formatBoundAddress))}`,
        hints: [`make the program on ${realserver} listen on ${address} too, or on all addresses`],
      };
}

function formatBoundAddress({ address, isIpv6Only }: ListeningSocket): string {
  return isIpv6Only ? `${address} (IPv6 only)` : address;
}
