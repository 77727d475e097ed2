/** Lists the probes that reach a realserver on ports which its services do not use, such as an admin port. */
import { getFamily } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { CHECK_KINDS } from '../../../model/config/health-check.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import { selectProbeSource } from '../../../model/config/via-vip-probes.ts';
import type { InboundTraffic } from '../../../model/firewall/inbound-traffic.ts';

/** @param requests - the traffic that the realserver accepts from anyone */
export function listCheckTraffic(config: Config, host: string, requests: readonly InboundTraffic[]): InboundTraffic[] {
  const destinations = config.services.flatMap(({ realservers }) => realservers.filter(({ name }) => name === host));
  const probes = destinations.flatMap(({ address, checks }) =>
    checks.flatMap(({ kind, target: { via, address: other, port, from } }) => {
      const { protocol } = CHECK_KINDS[kind];
      const isDirect = via === 'rip' && (other ?? address) === address;
      return isDirect && port !== null && protocol ? { address, protocol, port, from: from?.address } : [];
    }),
  );
  const distinct = new Map(probes.map((probe) => [JSON.stringify(probe), probe]));
  return [...distinct.values()].flatMap(({ address, protocol, port, from }) => {
    const isRequested = requests.some(
      (own) =>
        own.destination === address && own.protocol === protocol && acceptsPort({ ...own, port: own.port ?? 0 }, port),
    );
    if (isRequested) return [];
    const family = getFamily(address);
    const sources = config.directors
      .filter(({ name }) => name !== host)
      .flatMap((director) => from ?? selectProbeSource(director, { family, address })?.address ?? []);
    const target = { family, protocol, port, destination: address, usualAddress: address };
    return [...new Set(sources)].map((source) => ({ ...target, source, purpose: 'health check', isCheck: true }));
  });
}
