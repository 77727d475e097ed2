/** Events of several directors as one sequence, by time: those that a person asked for, each as a line. Pure. */
import type { AgentEvent } from './event.ts';

export interface EventFilter {
  readonly instance: string | null;
  readonly service: string | null;
  readonly realserver: string | null;
  /** The least that counts. */
  readonly level: AgentEvent['level'];
  /** Epoch ms. */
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

/** Holds what comes in for a moment, so that what happened at once in several places is told in its order. */
export class EventQueue {
  readonly #holdMs: number;
  #held: { readonly event: AgentEvent; readonly since: number }[] = [];

  constructor(holdMs: number) {
    this.#holdMs = holdMs;
  }

  add(event: AgentEvent, nowMs: number): void {
    this.#held.push({ event, since: nowMs });
  }

  /** What has waited long enough, and all that is older than it. */
  take(nowMs: number): AgentEvent[] {
    const due = this.#held.filter(({ since }) => nowMs - since >= this.#holdMs).map(({ event }) => event.at);
    const last = Math.max(-1, ...due);
    const taken = this.#held.filter(({ event }) => event.at <= last);
    this.#held = this.#held.filter(({ event }) => event.at > last);
    return sortEvents(taken.map(({ event }) => event));
  }
}

/** Merges the sequences of directors: each one's own order holds, and the earliest head comes next. */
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
