/** Filters the events of several directors and merges them in time order. Does no I/O. */
import type { AgentEvent } from './event.ts';

export interface EventFilter {
  readonly instance: string | null;
  readonly service: string | null;
  readonly realserver: string | null;
  /** The lowest severity to include. */
  readonly level: AgentEvent['level'];
  /** The earliest time to include, in epoch ms. */
  readonly from: number;
}

export const LEVELS = ['error', 'warning', 'notice', 'info'] as const satisfies readonly AgentEvent['level'][];

export function matchesEventFilter({ at, level, fields }: AgentEvent, filter: EventFilter): boolean {
  const names = ['instance', 'service', 'realserver'] as const;
  return (
    at >= filter.from &&
    LEVELS.indexOf(level) <= LEVELS.indexOf(filter.level) &&
    names.every((name) => filter[name] === null || fields[name] === filter[name])
  );
}

/**
 * Buffers incoming events briefly, so that near-simultaneous events from different directors come out in time order.
 */
export class EventQueue {
  readonly #holdMs: number;
  #held: { readonly event: AgentEvent; readonly since: number }[] = [];

  constructor(holdMs: number) {
    this.#holdMs = holdMs;
  }

  add(event: AgentEvent, nowMs: number): void {
    this.#held.push({ event, since: nowMs });
  }

  /**
   * Removes and returns the events whose buffering time has expired. To keep the output in time order, any buffered
   * event with an earlier timestamp is returned with them, even if it arrived only recently.
   */
  take(nowMs: number): AgentEvent[] {
    const due = this.#held.filter(({ since }) => nowMs - since >= this.#holdMs).map(({ event }) => event.at);
    const last = Math.max(-1, ...due);
    const taken = this.#held.filter(({ event }) => event.at <= last);
    this.#held = this.#held.filter(({ event }) => event.at > last);
    return sortEvents(taken.map(({ event }) => event));
  }
}

/** Merges the events by time, while preserving each director's own sequence order. */
export function sortEvents(events: readonly AgentEvent[]): AgentEvent[] {
  const queues = [...Map.groupBy(events, ({ director }) => director).values()].map((own) =>
    own.toSorted((a, b) => a.seq - b.seq),
  );
  const merged: AgentEvent[] = [];
  while (merged.length < events.length) {
    const heads = queues.flatMap((own) => (own[0] === undefined ? [] : [own]));
    const next = heads.reduce((best, own) => ((own[0]?.at ?? 0) < (best[0]?.at ?? 0) ? own : best));
    merged.push(...next.splice(0, 1));
  }
  return merged;
}
