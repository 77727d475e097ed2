/**
 * Whom each instance has heard last, and whom it did not believe: for people who look for the cause of a split brain. The
 * machine needs none of it. One entry an instance and reason, whatever is sent to us.
 */

import type { Address } from '../../../model/address.ts';
import type { DropReason } from '../protocol/packet-validation.ts';

interface PacketInfo {
  readonly source: Address;
  /** Monotonic. */
  readonly atMs: number;
}

export interface InstanceLastPackets {
  /** The last advertisement that counted. */
  readonly accepted: (PacketInfo & { readonly priority: number }) | null;
  /** The last one dropped, by reason. */
  readonly dropped: Readonly<Partial<Record<DropReason, PacketInfo>>>;
}

const NO_PACKETS: InstanceLastPackets = { accepted: null, dropped: {} };

export class LastPackets {
  readonly #byInstance = new Map<string, InstanceLastPackets>();

  get(instance: string): InstanceLastPackets {
    return this.#byInstance.get(instance) ?? NO_PACKETS;
  }

  accepted(instance: string, source: Address, priority: number, atMs: number): void {
    this.#byInstance.set(instance, { ...this.get(instance), accepted: { source, priority, atMs } });
  }

  dropped(instance: string, reason: DropReason, source: Address, atMs: number): void {
    const before = this.get(instance);
    this.#byInstance.set(instance, { ...before, dropped: { ...before.dropped, [reason]: { source, atMs } } });
  }

  /** Forgets instances that are no longer there. */
  retainOnly(instances: ReadonlySet<string>): void {
    for (const name of this.#byInstance.keys()) if (!instances.has(name)) this.#byInstance.delete(name);
  }
}
