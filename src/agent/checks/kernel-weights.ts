/** Finds the weights that the configured destinations have in the kernel's IPVS table. Does no I/O. */
import type { DestinationConfig, ServiceConfig } from '../../model/config/virtual-service.ts';
import { listKernelServices, toDestinationId, toIpvsTunnel } from '../ipvs/table/desired-table.ts';
import { buildSorryDestinations } from '../ipvs/table/sorry-server.ts';
import { destinationKey, type IpvsDestination, type ServiceEntry, serviceKey } from '../wire/ipvs.ts';

/**
 * Each result has one item for each of the service's IPVS services that exists, which is null if that one lacks the
 * destination. A realserver and a sorry server can have one entry. If their modes differ, it shows whose entry it is.
 */
export class KernelWeights {
  readonly #entries: readonly ServiceEntry[];
  #index: ReadonlyMap<string, ReadonlyMap<string, IpvsDestination>> | undefined;

  constructor(entries: readonly ServiceEntry[]) {
    this.#entries = entries;
  }

  ofRealserver(service: ServiceConfig, destination: DestinationConfig): (number | null)[] {
    return this.#list(service, (port, table) => {
      const key = destinationKey(toDestinationId(service, destination, port));
      const [found, sorry] = [table.get(key), findSorry(service, port)];
      const isSorry = sorry !== undefined && destinationKey(sorry) === key && found?.forward !== service.mode;
      return isSorry ? undefined : found;
    });
  }

  ofSorryServer(service: ServiceConfig): (number | null)[] {
    return this.#list(service, (port, table) => {
      const sorry = findSorry(service, port);
      const found = sorry && table.get(destinationKey(sorry));
      return found?.forward !== sorry?.forward && isRealserver(service, port, sorry) ? undefined : found;
    });
  }

  #list(
    service: ServiceConfig,
    find: (listenerPort: number, table: ReadonlyMap<string, IpvsDestination>) => IpvsDestination | undefined,
  ): (number | null)[] {
    this.#index ??= new Map(
      this.#entries.map(({ service: { id }, destinations }) => [
        serviceKey(id),
        new Map(destinations.map(({ destination }) => [destinationKey(destination), destination])),
      ]),
    );
    return listKernelServices(service).flatMap(({ id, port }) => {
      const table = this.#index?.get(serviceKey(id));
      return table === undefined ? [] : (find(port, table)?.weight ?? null);
    });
  }
}

/** Whether the table cannot show if a host serves as a realserver or as the sorry server. */
export function isSorryAmbiguous(service: ServiceConfig): boolean {
  return listKernelServices(service).some(({ port }) => {
    const sorry = findSorry(service, port);
    return sorry?.forward === service.mode && isRealserver(service, port, sorry);
  });
}

function findSorry(service: ServiceConfig, port: number): IpvsDestination | undefined {
  return buildSorryDestinations(service, port, toIpvsTunnel(service))[0];
}

function isRealserver(service: ServiceConfig, port: number, sorry: IpvsDestination | undefined): boolean {
  const key = sorry && destinationKey(sorry);
  return service.realservers.some(
    (own) => own.weight > 0 && destinationKey(toDestinationId(service, own, port)) === key,
  );
}
