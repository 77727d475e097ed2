/**
 * Queue of pending VIP announcements (gratuitous ARP or neighbour advertisements), shared by all instances. Each
 * interface announces its addresses round-robin and respects a minimum interval between two frames. No I/O.
 */

import type { Address } from '../../../model/address.ts';
import type { VirtualAddress } from '../protocol/instance-setup.ts';

/**
 * The maximum number of frames per batch. A batch takes about 0.5 ms to send. The limit lets advertisements and timers
 * run between batches.
 */
const MAX_BATCH_SIZE = 64;

interface PendingAnnouncement {
  readonly vip: VirtualAddress;
  readonly rounds: number;
  readonly intervalMs: number;
}

interface InterfaceQueue {
  /** The pending announcements, in the order in which they will be sent. */
  readonly pending: Map<Address, PendingAnnouncement>;
  lastAtMs: number;
  lastIntervalMs: number;
}

export class AnnouncementQueue {
  readonly #queues = new Map<string, InterfaceQueue>();

  /**
   * Queues `rounds` announcements for each address. If an address is already queued, its count becomes the larger of
   * the remaining count and `rounds`. The two counts are not added, so the queue stays bounded.
   */
  add(addresses: readonly VirtualAddress[], rounds: number, intervalMs: number): void {
    if (rounds === 0) return;
    for (const vip of addresses) {
      const { pending } = this.#getQueue(vip.interface);
      const before = pending.get(vip.address);
      pending.set(vip.address, { vip, rounds: Math.max(rounds, before?.rounds ?? 0), intervalMs });
    }
  }

  /** Drops the pending announcements of VIPs that this director no longer has. */
  remove(addresses: readonly VirtualAddress[]): void {
    for (const { address, interface: interfaceName } of addresses)
      this.#queues.get(interfaceName)?.pending.delete(address);
  }

  /** Removes and returns the addresses that are due now. The interfaces take turns, also from one batch to the next. */
  takeDue(nowMs: number): VirtualAddress[] {
    const taken: VirtualAddress[] = [];
    // A map's iterator also visits the entries that are moved to its end.
    for (const [name, queue] of this.#queues) {
      if (taken.length === MAX_BATCH_SIZE) break;
      const next = peek(queue);
      if (!isDue(queue, next, nowMs)) continue;
      taken.push(dequeue(queue, next, nowMs));
      this.#queues.delete(name);
      this.#queues.set(name, queue);
    }
    return taken;
  }

  /** Returns when the next announcement is due (possibly in the past), or null if the queue is empty. */
  nextAtMs(): number | null {
    const times = [...this.#queues.values()].flatMap((queue) => {
      const next = peek(queue);
      return next === undefined ? [] : [earliestSendMs(queue, next)];
    });
    return times.length === 0 ? null : Math.min(...times);
  }

  #getQueue(interfaceName: string): InterfaceQueue {
    const existing = this.#queues.get(interfaceName);
    if (existing !== undefined) return existing;
    const queue: InterfaceQueue = { pending: new Map(), lastAtMs: Number.NEGATIVE_INFINITY, lastIntervalMs: 0 };
    this.#queues.set(interfaceName, queue);
    return queue;
  }
}

function peek({ pending }: InterfaceQueue): PendingAnnouncement | undefined {
  return pending.values().next().value;
}

/**
 * Returns the earliest time at which an interface may send its next gratuitous ARP or neighbour advertisement. The
 * frame sent last and the waiting frame may require different minimum gaps. The longer gap applies.
 */
function earliestSendMs({ lastAtMs, lastIntervalMs }: InterfaceQueue, { intervalMs }: PendingAnnouncement): number {
  return lastAtMs + Math.max(lastIntervalMs, intervalMs);
}

function isDue(
  queue: InterfaceQueue,
  next: PendingAnnouncement | undefined,
  nowMs: number,
): next is PendingAnnouncement {
  return next !== undefined && nowMs >= earliestSendMs(queue, next);
}

/** Takes one announcement from the queue. If the address must be announced again, it moves to the end of the queue. */
function dequeue(
  queue: InterfaceQueue,
  { vip, rounds, intervalMs }: PendingAnnouncement,
  nowMs: number,
): VirtualAddress {
  queue.pending.delete(vip.address);
  if (rounds > 1) queue.pending.set(vip.address, { vip, rounds: rounds - 1, intervalMs });
  queue.lastAtMs = nowMs;
  queue.lastIntervalMs = intervalMs;
  return vip;
}
