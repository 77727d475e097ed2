/**
 * Caches the desired IPVS table. The table is needed twice a second and few services change in that time, so only
 * changed services are recomputed. For an unchanged service or an unchanged table, the same object is returned again.
 */
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { buildDesiredTable, type DesiredService, isTimeDependent } from '../../model/table/desired-table.ts';
import type { TableInputs } from '../../model/table/table-inputs.ts';

interface CacheEntry {
  readonly revision: unknown;
  readonly isTimeDependent: boolean;
  readonly services: readonly DesiredService[];
}

export class DesiredTableCache {
  #entries: ReadonlyMap<ServiceConfig, CacheEntry> = new Map();
  #table: readonly DesiredService[] = [];

  /**
   * Returns the desired IPVS table, and recomputes only the services that have changed.
   * @param getRevision - returns an object for a service name. The object is a different one whenever the service's
   * health, policy or overrides have changed.
   * @param extraServices - services to add to the configured ones
   */
  getTable(
    services: readonly ServiceConfig[],
    inputs: TableInputs,
    getRevision: (service: string) => unknown,
    extraServices: readonly DesiredService[] = [],
  ): readonly DesiredService[] {
    this.#entries = new Map(
      services.map((service) => {
        const [cached, revision] = [this.#entries.get(service), getRevision(service.name)];
        if (cached !== undefined && cached.revision === revision && !cached.isTimeDependent) return [service, cached];
        const desired = buildDesiredTable({ services: [service] }, inputs);
        return [service, { revision, isTimeDependent: isTimeDependent(service, inputs), services: desired }];
      }),
    );
    const table = [...[...this.#entries.values()].flatMap((entry) => entry.services), ...extraServices];
    const isSame =
      table.length === this.#table.length && table.every((service, index) => service === this.#table[index]);
    if (!isSame) this.#table = table;
    return this.#table;
  }
}
