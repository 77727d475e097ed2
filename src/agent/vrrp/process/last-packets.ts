/**
 * The last accepted and the last dropped packets of each instance, for diagnosing a split brain. The state machine does
 * not use them. Memory is bounded: one entry per instance and drop reason.
 */

import type { Address } from '../../../model/address.ts';
import { type Renames, renameKeys } from '../../../model/config/renamed-instances.ts';
import type { DropReason } from '../protocol/packet-validation.ts';

interface PacketInfo {
  readonly source: Address;
  /** When the packet was received, in monotonic ms. */
  readonly atMs: number;
}

export interface InstanceLastPackets {
  readonly accepted: (PacketInfo & { readonly priority: number }) | null;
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

  rename(renames: Renames): void {
    renameKeys(this.#byInstance, renames);
  }

  /** Removes the entries of every instance that is not in `instances`. */
  retainOnly(instances: ReadonlySet<string>): void {
    for (const name of this.#byInstance.keys()) if (!instances.has(name)) this.#byInstance.delete(name);
  }
}
