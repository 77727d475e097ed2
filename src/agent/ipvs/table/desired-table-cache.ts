/**
 * What the kernel's table shall hold, again and again: of a thousand services nearly all are as they were half a second ago, so
 * only those are worked out anew of which something has changed. What has not stays the same object, and so does the whole.
 */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { type Circumstances, type DesiredService, desiredTable, isMoving } from './desired-table.ts';

interface Kept {
  readonly basis: unknown;
  readonly isMoving: boolean;
  readonly services: readonly DesiredService[];
}

export class KeptDesired {
  #kept: ReadonlyMap<ServiceConfig, Kept> = new Map();
  #table: readonly DesiredService[] = [];

  /**
   * @param basisOf - of a service, by name, another object whenever a verdict, a policy or an override of it has changed
   * @param others - beside those of the configuration
   */
  table(
    services: readonly ServiceConfig[],
    circumstances: Circumstances,
    basisOf: (service: string) => unknown,
    others: readonly DesiredService[] = [],
  ): readonly DesiredService[] {
    this.#kept = new Map(
      services.map((service) => {
        const [before, basis] = [this.#kept.get(service), basisOf(service.name)];
        if (before !== undefined && before.basis === basis && !before.isMoving) return [service, before];
        const desired = desiredTable({ services: [service] }, circumstances);
        return [service, { basis, isMoving: isMoving(service, circumstances), services: desired }];
      }),
    );
    const table = [...[...this.#kept.values()].flatMap((one) => one.services), ...others];
    const isSame = table.length === this.#table.length && table.every((one, index) => one === this.#table[index]);
    if (!isSame) this.#table = table;
    return this.#table;
  }
}
