/** Lists the probes that reach a realserver on ports which its services do not use, such as an admin port. */
import { getFamily } from '../../../model/address.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import { CHECK_KINDS } from '../../../model/config/health-check.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import { selectProbeSource } from '../../../model/config/via-vip-probes.ts';
import type { DestinationConfig } from '../../../model/config/virtual-service.ts';
import type { InboundTraffic } from '../../../model/firewall/inbound-traffic.ts';

/** @param requests - the traffic that the realserver accepts from anyone */
export function listCheckTraffic(config: Config, host: string, requests: readonly InboundTraffic[]): InboundTraffic[] {
  const probes = config.directors
    .filter(({ name }) => name !== host)
    .flatMap((director) =>
      selectDirectorConfig(config, director.name)
        .services.flatMap(({ realservers }) => realservers.filter(({ name, unused }) => name === host && !unused))
        .flatMap((destination) => listProbes(director, destination)),
    );
  const distinct = new Map(probes.map((own) => [`${own.source} ${own.destination} ${own.protocol} ${own.port}`, own]));
  const isRequested = ({ destination, protocol, port }: InboundTraffic): boolean =>
    requests.some(
      (own) =>
        own.destination === destination &&
        own.protocol === protocol &&
        acceptsPort({ ...own, port: own.port ?? 0 }, port ?? 0),
    );
  return [...distinct.values()].filter((probe) => !isRequested(probe));
}

function listProbes(director: DirectorConfig, { address, checks }: DestinationConfig): InboundTraffic[] {
  const family = getFamily(address);
  return checks.flatMap(({ kind, target: { via, address: other, port, from } }) => {
    const { protocol } = CHECK_KINDS[kind];
    if (via !== 'rip' || (other ?? address) !== address || port === null || !protocol) return [];
    const source = from?.address ?? selectProbeSource(director, { family, address })?.address;
    const target = { destination: address, usualAddress: address, purpose: 'health check' };
    return source === undefined ? [] : { family, protocol, port, source, ...target, isCheck: true };
  });
}
