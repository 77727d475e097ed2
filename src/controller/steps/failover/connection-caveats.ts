/** Describes the connections that a hand-over cannot keep or cannot count. Does no I/O. */
import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { listFtpPorts } from '../../../model/config/ftp-helper.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { ResyncState } from '../../../model/status/agent-state.ts';
import { formatResync } from '../../../model/status/resync.ts';

const CAUSE = 'because IPVS does not sync the NAT state';

/** @param vips - the VIPs that move to another director */
export function listConnectionCaveats({ services, realservers }: Config, vips: ReadonlySet<Address>): string[] {
  const masqueraded = realservers
    .filter(({ masquerade, gateway }) => masquerade !== undefined && (gateway === null || vips.has(gateway.via)))
    .map(({ name }) => name);
  return [
    ...services
      .filter(({ listen }) => listen.length === 0 || listen.some(({ address }) => vips.has(address)))
      .flatMap((service) => findServiceCaveat(service) ?? []),
    ...(masqueraded.length === 0
      ? []
      : [`masqueraded connections of ${masqueraded.join(', ')} do not survive the failover, ${CAUSE}`]),
  ];
}

/** lvsctl counts only TCP connections, so nothing else shows what a director lacks if its resync is not complete. */
export function describeResyncCaveat(director: string, resync: ResyncState): string {
  const cause = resync.state === 'failed' ? `: ${resync.problem}` : '';
  return `${director} may not know all idle connections, UDP flows and persistent clients (${formatResync(resync)})${cause}`;
}

function findServiceCaveat(service: ServiceConfig): string | undefined {
  const { name, sourceNat, listen } = service;
  if (sourceNat !== undefined)
    return `open connections of service ${name} (source NAT) do not survive the failover, ${CAUSE}`;
  if (listFtpPorts(service).length > 0) return `the failover can cut open FTP sessions of service ${name}, ${CAUSE}`;
  return listen.length === 0
    ? `connections of service ${name} survive the failover only if they are synced; lvsctl cannot count them without \`listen\``
    : undefined;
}
