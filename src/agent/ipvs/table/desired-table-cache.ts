/**
 * What the kernel's table shall hold, again and again: of a thousand services nearly all are as they were half a second ago, so
 * only those are worked out anew of which something has changed. What has not stays the same object, and so does the whole.
 */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { buildDesiredTable, type DesiredService, isTimeDependent, type TableInputs } from './desired-table.ts';

interface CacheEntry {
  readonly revision: unknown;
  readonly isTimeDependent: boolean;
  readonly services: readonly DesiredService[];
}

export class DesiredTableCache {
  #entries: ReadonlyMap<ServiceConfig, CacheEntry> = new Map();
  #table: readonly DesiredService[] = [];

  /**
   * @param basisOf - of a service, by name, another object whenever a verdict, a policy or an override of it has changed
   * @param others - beside those of the configuration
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
    const table = [...[...this.#entries.values()].flatMap((kept) => kept.services), ...extraServices];
    const isSame =
      table.length === this.#table.length && table.every((service, index) => service === this.#table[index]);
    if (!isSame) this.#table = table;
    return this.#table;
  }
}
