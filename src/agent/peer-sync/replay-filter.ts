/**
 * Recognises replayed peer sync messages without comparing clocks. Each agent process numbers its messages, so the
 * filter keeps the highest number per process. The start time only identifies a process: after a clock change, a later
 * process can have an earlier start time. Does no I/O.
 */
import type { PeerSyncMessage } from '../wire/peer-message.ts';

type MessageId = Pick<PeerSyncMessage, 'director' | 'startedAt' | 'counter'>;

/** The number of agent processes that are remembered. The one that has been silent for longest is forgotten first. */
const MAX_PROCESSES = 1_000;

export class ReplayFilter {
  readonly #counters = new Map<string, number>();

  isNew(message: MessageId): boolean {
    return message.counter > (this.#counters.get(toProcessKey(message)) ?? -1);
  }

  record(message: MessageId): void {
    const key = toProcessKey(message);
    this.#counters.delete(key); // A Map keeps the order of insertion.
    this.#counters.set(key, message.counter);
    const [oldest] = this.#counters.keys();
    if (oldest !== undefined && this.#counters.size > MAX_PROCESSES) this.#counters.delete(oldest);
  }
}

function toProcessKey({ director, startedAt }: MessageId): string {
  return `${director} ${startedAt}`;
}
