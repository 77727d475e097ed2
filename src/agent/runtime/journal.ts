/**
 * What happened, once for the journal and once for whoever follows the event stream. stdout carries a line an event in the form
 * of sd-daemon(3): `<4>message key=value …`.
 */
import type { AgentEvent } from '../../model/status/event.ts';

/** sd-daemon(3), SD_ERR … SD_INFO. */
const PRIORITY = { error: 3, warning: 4, notice: 5, info: 6 } as const;

/** Events that are kept for those who come later. */
const MAX_EVENTS = 1_000;

/** Where events outlive the process; see event-file.ts. */
export interface EventStore {
  read(): readonly AgentEvent[];
  add(event: AgentEvent): void;
}

export type EventFields = AgentEvent['fields'];

export class Journal {
  readonly #events: AgentEvent[] = [];
  readonly #subscribers = new Set<(event: AgentEvent) => void>();
  readonly #write: (line: string) => void;
  readonly #wall: () => number;
  readonly #store: EventStore | undefined;
  #seq = 0;
  director = '';

  constructor(write: (line: string) => void, wall: () => number, store?: EventStore) {
    this.#write = write;
    this.#wall = wall;
    this.#store = store;
    this.#events.push(...(store?.read() ?? []).slice(-MAX_EVENTS));
    this.#seq = Math.max(0, ...this.#events.map(({ seq }) => seq));
  }

  /** Writes a line and tells the followers. */
  log(level: AgentEvent['level'], kind: AgentEvent['kind'], message: string, fields: EventFields = {}): void {
    this.#write(formatJournalLine(this.record(level, kind, message, fields)));
  }

  /**
   * For the followers only: whoever did it has written its own line.
   * @param at - epoch ms, when it was not just now
   */
  record(
    level: AgentEvent['level'],
    kind: AgentEvent['kind'],
    message: string,
    fields: EventFields = {},
    at = this.#wall(),
  ): AgentEvent {
    const event = { seq: ++this.#seq, at, director: this.director, level, kind, message, fields };
    this.#events.push(event);
    if (this.#events.length > MAX_EVENTS) this.#events.shift();
    this.#store?.add(event);
    for (const subscriber of this.#subscribers) subscriber(event);
    return event;
  }

  /** Those kept with a number above `seq`; all, if it is of a process that counted further than this one has. */
  since(seq: number): readonly AgentEvent[] {
    return seq > this.#seq ? [...this.#events] : this.#events.filter((event) => event.seq > seq);
  }

  /** @returns stops following */
  subscribe(subscriber: (event: AgentEvent) => void): () => void {
    this.#subscribers.add(subscriber);
    return () => this.#subscribers.delete(subscriber);
  }
}

function formatJournalLine({ level, kind, message, fields }: AgentEvent): string {
  const pairs = Object.entries({ kind, ...fields }).map(([key, value]) => ` ${key}=${quoteValue(String(value))}`);
  return `<${PRIORITY[level]}>${toSingleLine(message)}${pairs.join('')}\n`;
}

function quoteValue(value: string): string {
  return /^[\w.:/[\]+-]+$/.test(value) ? value : JSON.stringify(value);
}

/** A second line would lose the priority, and let a realserver's answer write into the journal. */
function toSingleLine(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is to be kept out
  return text.replace(/[\u0000-\u001f\u007f]+/g, ' ');
}
