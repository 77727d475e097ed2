/** Sorts the connections of a hand-over by what becomes of them. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { isSyncActive, runsConntrackd } from '../../../model/config/connection-sync.ts';
import { findKeptSource } from '../../../model/config/connection-tracking.ts';
import { listFtpPorts } from '../../../model/config/ftp-helper.ts';
import { canRelayConnections } from '../../../model/config/listeners.ts';
import { listFleetingSources } from '../../../model/config/masquerading.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import type { ResyncState } from '../../../model/status/agent-state.ts';
import { formatResync } from '../../../model/status/resync.ts';
import type { Endpoint } from '../../host/facts/established-connections.ts';
import { listApplicationVips } from '../../judge/verify/vip-ports.ts';
import type { FailoverMove } from './failover-move.ts';

/** @param group - the instances that move to another director */
export function classifyConnections(
  config: Config,
  group: readonly InstanceConfig[],
): Omit<FailoverMove, 'instances' | 'from' | 'to' | 'others' | 'parts'> {
  const vips = new Set(group.flatMap(({ vips, extraVips }) => [...vips, ...extraVips]).map(({ address }) => address));
  const services = config.services.filter(
    ({ listen }) => listen.length === 0 || listen.some(({ address }) => vips.has(address)),
  );
  const surviving = services.filter((service) => service.sourceNat === undefined || findKeptSource(config, service));
  const listEndpoints = (isRelayed: boolean): Endpoint[] =>
    surviving
      .filter((service) => canRelayConnections(service) === isRelayed)
      .flatMap(({ listen }) => listen)
      .filter(({ protocol, address }) => protocol === 'tcp' && vips.has(address))
      .map(({ address, port, lastPort }) => ({ address, port, ...(lastPort !== undefined && { lastPort }) }));
  const staying = config.realservers.filter(({ gateway }) => gateway !== null && !vips.has(gateway.via));
  const masqueraded = new Set(listFleetingSources(config).map(({ name }) => name));
  for (const { name } of staying) masqueraded.delete(name);
  const caveats = [
    ...services.flatMap((service) => findServiceCaveat(config, service) ?? []),
    ...(masqueraded.size === 0
      ? []
      : [
          `masqueraded connections of ${[...masqueraded].join(', ')} do not survive the failover; that needs a VIP as their source, and \`sync.conntrackd\``,
        ]),
  ];
  const resetServices = services.flatMap((service) => (isReset(config, service) ? service.name : []));
  return {
    relayed: listEndpoints(true),
    translated: listEndpoints(false),
    ...(resetServices.length > 0 && { resetServices }),
    ...(surviving.some(({ sourceNat }) => sourceNat) && { restoresSourceNat: true }),
    ...(services.some(({ persistence }) => persistence) && { hasPersistence: true }),
    ...(runsConntrackd(config) && { hasConntrackd: true }),
    ...(caveats.length > 0 && { caveats }),
  };
}

/** lvsctl counts only TCP connections, so nothing else shows what a director lacks if its resync is not complete. */
export function describeResyncCaveat(director: string, resync: ResyncState): string {
  const cause = resync.state === 'failed' ? `: ${resync.problem}` : '';
  return `${director} may not know all idle connections, UDP flows and persistent clients (${formatResync(resync)})${cause}`;
}

function isReset(config: Config, { sourceNat }: ServiceConfig): boolean {
  return sourceNat === true && isSyncActive(config);
}

function findServiceCaveat(config: Config, service: ServiceConfig): string | undefined {
  const { name, sourceNat, listen } = service;
  if (isReset(config, service)) return undefined;
  if (sourceNat !== undefined && findKeptSource(config, service) === undefined)
    return `open connections of service ${name} (source NAT) do not survive the failover; that needs connection sync, and a VRRP VIP as their source`;
  if (listFtpPorts(service).length > 0)
    return `the failover can cut open FTP sessions of service ${name}, because IPVS does not sync the NAT state`;
  return listen.length === 0
    ? `connections of service ${name} survive the failover only if they are synced; lvsctl cannot count them without \`listen\``
    : undefined;
}

/** Says before a hand-over what it does to the open connections, the worst first. */
export function describeConnections(config: Config, move: FailoverMove): Record<'warnings' | 'steps', string[]> {
  const { instances, from, to, relayed, translated, resetServices = [], caveats = [] } = move;
  const vips = listApplicationVips(config, instances);
  return {
    warnings: [
      ...caveats,
      ...resetServices.map((name) => `the connections of service ${name} (source NAT) are reset`),
      ...(vips.length > 0
        ? [`connections to programs on ${from}, such as a proxy, end when ${vips.join(', ')} moves`]
        : []),
    ],
    steps: [
      ...(relayed.length > 0 ? ['the TCP connections of DR and TUN services continue'] : []),
      ...(translated.length > 0
        ? [`the failover is refused if ${to} does not know all TCP connections of NAT services`]
        : []),
    ],
  };
}
