/**
 * Which address is announced next: each once a round, on each interface in turn, no sooner than the least time after the one
 * before, whichever instance that was of. Pure but for its memory.
 */

import type { Address } from '../../../model/address.ts';
import type { VirtualAddress } from '../protocol/instance-setup.ts';

/** At a time, so that adverts and timers get their turn in between: about half a millisecond of sending. */
const MAX_BATCH_SIZE = 64;

interface PendingAnnouncement {
  readonly vip: VirtualAddress;
  readonly rounds: number;
  readonly intervalMs: number;
}

interface InterfaceQueue {
  /** In the order of their turns. */
  readonly pending: Map<Address, PendingAnnouncement>;
  lastAtMs: number;
  lastIntervalMs: number;
}

export class AnnouncementQueue {
  /** By interface. */
  readonly #queues = new Map<string, InterfaceQueue>();

  /** Rounds that wait already count: causes that meet are not added up, so that the queue cannot grow beyond its longest. */
  add(addresses: readonly VirtualAddress[], rounds: number, intervalMs: number): void {
    if (rounds === 0) return;
    for (const address of addresses) {
      const { pending } = this.#getQueue(address.interface);
      const before = pending.get(address.address);
      pending.set(address.address, { vip: address, rounds: Math.max(rounds, before?.rounds ?? 0), intervalMs });
    }
  }

  /** Those that are no longer ours are never announced again. */
  remove(addresses: readonly VirtualAddress[]): void {
    for (const { address, interface: interfaceName } of addresses)
      this.#queues.get(interfaceName)?.pending.delete(address);
  }

  /** Takes out those whose turn it is now. */
  takeDue(nowMs: number): VirtualAddress[] {
    const taken: VirtualAddress[] = [];
    for (const queue of this.#queues.values())
      for (let next = peek(queue); isDue(queue, next, nowMs) && taken.length < MAX_BATCH_SIZE; next = peek(queue))
        taken.push(dequeue(queue, next, nowMs));
    return taken;
  }

  /** When the next one is due, perhaps already; null: none waits. */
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

/** The longer of the pauses that the two ask for. */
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

/** What has rounds left goes to the end of its line. */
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
