/**
 * The agent's event log. Each event goes to the subscribers of the event stream and to stdout, as one line in the
 * format of sd-daemon(3): `<4>message kind=… code=… key=value …`.
 */

import type { Finding } from '../../model/finding.ts';
import { shortenNameList } from '../../model/repeated-lines.ts';
import { toSingleLine } from '../../model/single-line-text.ts';
import type { AgentEvent } from '../../model/status/event.ts';
import { type EventCode, getEventKind } from '../../model/status/event-code.ts';

/** The log priorities of sd-daemon(3), from SD_ERR to SD_INFO. */
const PRIORITY = { error: 3, warning: 4, notice: 5, info: 6 } as const;

/** Number of events kept in memory for later readers. */
const MAX_EVENTS = 1_000;

/** Persistent storage for events; see event-file.ts. */
export interface EventStore {
  read(): readonly AgentEvent[];
  add(event: AgentEvent): void;
}

export type EventFields = AgentEvent['fields'];

export class Journal {
  readonly #events: AgentEvent[] = [];
  readonly #subscribers = new Set<(event: AgentEvent) => void>();
  readonly #alarms = new Map<string, Finding>();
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

  /** The problems that were reported with {@link setAlarm} and have not ended. */
  get alarms(): Finding[] {
    return [...this.#alarms.values()];
  }

  /** Raises the alarm about `subject`, or ends it if `alarm` is null. The agent's state lists the alarm. */
  setAlarm(subject: string, alarm: Finding | null): void {
    if (alarm === null) this.#alarms.delete(subject);
    else this.#alarms.set(subject, alarm);
  }

  /** Records an event and writes it to stdout. */
  log(level: AgentEvent['level'], code: EventCode, message: string, fields: EventFields = {}): void {
    this.#write(formatJournalLine(this.record(level, code, message, fields)));
  }

  /** Writes a line to stdout without recording an event. Use it for a summary of recorded events. */
  print(level: AgentEvent['level'], code: EventCode, message: string, fields: EventFields): void {
    this.#write(formatJournalLine({ level, kind: getEventKind(code), code, message, fields }));
  }

  /**
   * Records an event without writing it to stdout. Use it for events that the VRRP process has already logged.
   * @param at - time of the event in epoch ms; defaults to now
   */
  record(
    level: AgentEvent['level'],
    code: EventCode,
    message: string,
    fields: EventFields = {},
    at = this.#wall(),
  ): AgentEvent {
    const kind = getEventKind(code);
    const event = { seq: ++this.#seq, at, director: this.director, level, kind, code, message, fields };
    this.#events.push(event);
    if (this.#events.length > MAX_EVENTS) this.#events.shift();
    this.#store?.add(event);
    for (const subscriber of this.#subscribers) subscriber(event);
    return event;
  }

  /**
   * Returns the events after sequence number `seq`. If `seq` is higher than this journal's last number, it comes from
   * an earlier process, and all events are returned.
   */
  since(seq: number): readonly AgentEvent[] {
    return seq > this.#seq ? [...this.#events] : this.#events.filter((event) => event.seq > seq);
  }

  /**
   * Calls `subscriber` for each new event.
   * @returns a function that unsubscribes
   */
  subscribe(subscriber: (event: AgentEvent) => void): () => void {
    this.#subscribers.add(subscriber);
    return () => this.#subscribers.delete(subscriber);
  }
}

function formatJournalLine({
  level,
  kind,
  code,
  message,
  fields,
}: Omit<AgentEvent, 'seq' | 'at' | 'director'>): string {
  const pairs = Object.entries({ kind, code, ...fields }).map(([key, value]) => {
    // The event itself keeps all names.
    const text = key === 'service' ? shortenNameList(String(value)) : String(value);
    return ` ${key}=${quoteValue(text)}`;
  });
  return `<${PRIORITY[level]}>${toSingleLine(message)}${pairs.join('')}\n`;
}

function quoteValue(value: string): string {
  return /^[\w.:/[\]+-]+$/.test(value) ? value : JSON.stringify(value);
}
