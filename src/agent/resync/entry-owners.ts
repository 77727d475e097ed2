/** Finds the service to which an entry of the connection table belongs. An entry shows no firewall mark. Does no I/O. */

import type { Config } from '../../model/config/config.ts';
import type { Listener } from '../../model/config/listen-address-schema.ts';
import { acceptsPort, hasSeveralPorts } from '../../model/config/listeners.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { type ConnectionId, type ConnectionLine, toKernelAddress } from '../../model/ipvs-connection.ts';
import { memoize } from '../../model/memoize.ts';
import { getTemplateMark } from './offered-entries.ts';

export type Forwarded = ConnectionId & Pick<ConnectionLine, 'destination' | 'destinationPort'>;

interface ServiceListener {
  readonly service: ServiceConfig;
  readonly listener: Listener;
}

export class EntryOwners {
  readonly #byPort = new Map<string, ServiceConfig>();
  readonly #byAddress: ReadonlyMap<string, readonly ServiceListener[]>;
  readonly #byMark: ReadonlyMap<number | null, ServiceConfig>;
  /** The services whose packets another program marks, by the address of each realserver. */
  readonly #byRealserver: ReadonlyMap<string, readonly { service: ServiceConfig; port: number | null }[]>;

  constructor({ services }: Pick<Config, 'services'>) {
    const listeners = services.flatMap((service) => service.listen.map((listener) => ({ service, listener })));
    const toKey = ({ listener }: ServiceListener): string =>
      `${listener.protocol} ${toKernelAddress(listener.address)}`;
    for (const own of listeners) this.#byPort.set(`${toKey(own)} ${own.listener.port}`, own.service);
    this.#byAddress = Map.groupBy(listeners, toKey);
    this.#byMark = new Map(services.map((service) => [service.mark, service]));
    this.#byRealserver = Map.groupBy(
      services.flatMap((service) =>
        service.externalMark ? service.realservers.map(({ address, port }) => ({ service, address, port })) : [],
      ),
      ({ address }) => toKernelAddress(address),
    );
  }

  findService(line: Forwarded): ServiceConfig | undefined {
    const { protocol, virtual, virtualPort, destination, destinationPort } = line;
    if (protocol === 'ip') return this.#byMark.get(getTemplateMark(line));
    const exact = this.#byPort.get(`${protocol} ${virtual} ${virtualPort}`);
    if (exact !== undefined) return exact;
    // The template of an FTP service covers all ports.
    const accepts = ({ listener }: ServiceListener): boolean =>
      virtualPort === 0 ? listener.port === 21 : hasSeveralPorts(listener) && acceptsPort(listener, virtualPort);
    const marked = this.#byRealserver.get(destination) ?? [];
    const found =
      this.#byAddress.get(`${protocol} ${virtual}`)?.find(accepts) ??
      marked.find(({ service, port }) => destinationPort === ((service.mode === 'nat' && port) || virtualPort));
    return found?.service;
  }
}

export const getOwners = memoize((config: Config) => new EntryOwners(config));
