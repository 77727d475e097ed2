/** Stores the holds that keep this director from becoming MASTER. Holds survive restarts, are logged, and expire. */

import type { Renames } from '../../model/config/renamed-instances.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { type HoldRecord, holdsSchema } from './takeover-hold-schema.ts';

export interface HoldStoreOptions extends Runtime {
  readonly path: string;
  /**
   * Returns true if an expired hold must still keep this director from becoming MASTER, because another director is
   * serving the VIPs listed in the hold's `whileServed`.
   */
  readonly isExtended: (hold: HoldRecord) => boolean;
}

export class HoldStore {
  readonly #options: HoldStoreOptions;
  readonly #file: StateFile<readonly HoldRecord[]>;
  #all: readonly HoldRecord[];

  constructor(options: HoldStoreOptions) {
    this.#options = options;
    this.#file = new StateFile(options, {
      path: options.path,
      name: 'holds',
      schema: holdsSchema,
      entryDepth: 1,
      consequence: 'saved holds are missing',
      readFailedCode: 'vrrp.holds_read_failed',
    });
    this.#all = this.#file.read() ?? [];
  }

  /** The holds that have not expired. */
  get all(): readonly HoldRecord[] {
    return this.#all.filter((held) => !this.#isExpired(held));
  }

  /** Adds a hold. It replaces any hold by the same owner on the same instance. */
  add(hold: HoldRecord): void {
    const { instance, owner, reason, until } = hold;
    this.#save([...this.#all.filter((held) => held.instance !== instance || held.owner !== owner), hold]);
    const origin = `${owner}${reason === null ? '' : `: ${reason}`}`;
    this.#log(
      'vrrp.hold_placed',
      instance,
      `${formatHoldSubject(instance)} held as BACKUP until ${new Date(until).toISOString()} (${origin})`,
    );
  }

  /** Moves the holds of renamed instances to the new names, unless the owner has already placed a hold there. */
  rename(renames: Renames): void {
    if (!this.#all.some(({ instance }) => instance !== null && renames.has(instance))) return;
    const renamed = this.#all.flatMap((held) => {
      const instance = held.instance === null ? undefined : renames.get(held.instance);
      if (instance === undefined) return [held];
      const isPlaced = this.#all.some((other) => other.instance === instance && other.owner === held.owner);
      return isPlaced ? [] : [{ ...held, instance }];
    });
    this.#save(renamed);
  }

  /**
   * Removes the holds that match the instance and the owner.
   * @param instance - null matches all instances
   * @param owner - null matches all owners
   * @returns the removed holds
   */
  release(instance: string | null, owner: string | null): readonly HoldRecord[] {
    const matches = (held: HoldRecord): boolean =>
      (instance === null || held.instance === instance) && (owner === null || held.owner === owner);
    return this.#remove(matches, 'vrrp.hold_released');
  }

  /**
   * Removes the holds that have expired.
   * @returns true if any hold was removed
   */
  expire(): boolean {
    return this.#remove((held) => this.#isExpired(held), 'vrrp.hold_expired').length > 0;
  }

  #isExpired(hold: HoldRecord): boolean {
    return hold.until <= this.#options.clock.wall() && !this.#options.isExtended(hold);
  }

  #remove(
    shouldRemove: (held: HoldRecord) => boolean,
    code: 'vrrp.hold_released' | 'vrrp.hold_expired',
  ): readonly HoldRecord[] {
    const removed = this.#all.filter(shouldRemove);
    if (removed.length === 0) return [];
    this.#save(this.#all.filter((held) => !removed.includes(held)));
    const outcome = code === 'vrrp.hold_released' ? 'was released' : 'has expired';
    for (const { instance, owner } of removed) {
      this.#log(code, instance, `the hold on ${instance ?? 'all instances'} placed by ${owner} ${outcome}`);
    }
    return removed;
  }

  #log(code: EventCode, instance: string | null, message: string): void {
    this.#options.journal.log('notice', code, message, instance === null ? {} : { instance });
  }

  #save(holds: readonly HoldRecord[]): void {
    this.#file.write(holds);
    this.#all = holds;
  }
}

function formatHoldSubject(instance: string | null): string {
  return instance === null ? 'all instances are' : `${instance} is`;
}
