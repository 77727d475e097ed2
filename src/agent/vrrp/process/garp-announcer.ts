/** Announces VIPs to the network with gratuitous ARP and unsolicited neighbour advertisements, in small batches. */

import { getFamily } from '../../../model/address.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { FrameSender } from '../../kernel/frame-sender.ts';
import { encodeGratuitousArp } from '../../wire/arp.ts';
import { encodeNeighbourAdvertisement } from '../../wire/ndp.ts';
import type { VirtualAddress } from '../protocol/instance-setup.ts';
import { AnnouncementQueue } from './announcement-queue.ts';
import { createChangeLogger, type Log } from './journal-log.ts';

export interface AnnouncerOptions {
  readonly frames: FrameSender;
  readonly clock: Clock;
  readonly log: Log;
  /**
   * Called before each delayed batch of gratuitous ARPs or neighbour advertisements. It lets an instance cancel them if
   * it lost the MASTER role while the process was paused.
   */
  readonly beforeBatch: () => void;
}

export class Announcer {
  readonly #options: AnnouncerOptions;
  readonly #logChange: ReturnType<typeof createChangeLogger>;
  readonly #queue = new AnnouncementQueue();
  #cancelTimer: () => void = () => undefined;

  constructor(options: AnnouncerOptions) {
    this.#options = options;
    this.#logChange = createChangeLogger(options.log);
  }

  /** Announces each address `rounds` times. The first batch of announcements is sent before this method returns. */
  announce(addresses: readonly VirtualAddress[], rounds: number, intervalMs: number): void {
    this.#queue.add(addresses, rounds, intervalMs);
    this.#sendBatch();
  }

  cancel(addresses: readonly VirtualAddress[]): void {
    this.#queue.remove(addresses);
  }

  stop(): void {
    this.#cancelTimer();
  }

  #sendBatch(): void {
    const { clock, frames, beforeBatch } = this.#options;
    const macs = new Map<string, Uint8Array | undefined>();
    for (const address of this.#queue.takeDue(clock.now())) {
      if (!macs.has(address.interface)) macs.set(address.interface, frames.getMac(address.interface));
      this.#send(address, macs.get(address.interface));
    }
    this.#cancelTimer();
    const nextAtMs = this.#queue.nextAtMs();
    if (nextAtMs === null) return;
    this.#cancelTimer = clock.setTimer(nextAtMs, () => {
      beforeBatch();
      this.#sendBatch();
    });
  }

  #send({ address, interface: interfaceName }: VirtualAddress, mac: Uint8Array | undefined): void {
    if (mac === undefined) return; // No MAC: the interface is the loopback or no longer exists.
    const frame =
      getFamily(address) === 4 ? encodeGratuitousArp(mac, address) : encodeNeighbourAdvertisement(mac, address);
    const error = this.#options.frames.sendFrame(interfaceName, frame);
    this.#logChange(`announcing VIPs on ${interfaceName}`, 'warning', error?.message);
  }
}
