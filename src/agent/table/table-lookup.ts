/** Looks up services and destinations in a copy of the kernel's IPVS table. Does no I/O. */
import {
  type IpvsChange,
  type IpvsDestination,
  type IpvsService,
  type ServiceEntry,
  type ServiceId,
  serviceKey,
} from '../../model/table/ipvs.ts';

export class TableLookup {
  readonly #entries: ReadonlyMap<string, ServiceEntry>;

  constructor(entries: readonly ServiceEntry[]) {
    this.#entries = new Map(entries.map((entry) => [serviceKey(entry.service.id), entry]));
  }

  findService(id: ServiceId): IpvsService | undefined {
    return this.#entries.get(serviceKey(id))?.service;
  }

  findDestination(id: ServiceId, wanted: Pick<IpvsDestination, 'address' | 'port'>): IpvsDestination | undefined {
    const destinations = this.#entries.get(serviceKey(id))?.destinations;
    return destinations?.find(
      ({ destination: { address, port } }) => address === wanted.address && port === wanted.port,
    )?.destination;
  }
}

export function getServiceId(change: IpvsChange): ServiceId {
  return 'service' in change ? change.service.id : change.id;
}

/** Counts the open connections to these realserver addresses, in all services. */
export function countActiveConnections(entries: readonly ServiceEntry[], addresses: ReadonlySet<string>): number {
  return entries
    .flatMap(({ destinations }) => destinations)
    .reduce((sum, { destination, active }) => sum + (addresses.has(destination.address) ? active : 0), 0);
}
