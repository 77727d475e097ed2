/** Collects the events of all directors. What several directors report at the same time is one event. Does no I/O. */
import type { AgentEvent } from '../../../model/status/event.ts';

export interface ClusterEvent extends AgentEvent {
  /** `director`, and the others that have reported the same. */
  readonly directors: readonly string[];
}

const MAX_EVENTS = 2_000;
/** The checks of two directors are not in step, and `apply` changes one director after the other. */
const SAME_EVENT_MS = 30_000;
const SYNCED = /, synced from \S+$/;

/** Keeps the time order, because the events of different directors arrive out of order. */
export function addEvent(events: readonly ClusterEvent[], event: AgentEvent): readonly ClusterEvent[] {
  const isNear = ({ at }: AgentEvent): boolean => Math.abs(at - event.at) <= SAME_EVENT_MS;
  const text = event.message.replace(SYNCED, '');
  const same = events.findIndex(
    (other) => isNear(other) && !other.directors.includes(event.director) && other.message.replace(SYNCED, '') === text,
  );
  const other = events[same];
  const added = {
    ...(other !== undefined && other.at <= event.at ? other : event),
    ...(other !== undefined && { message: text }),
    directors: [...(other?.directors ?? []), event.director].toSorted(),
  };
  const rest = other === undefined ? events : events.toSpliced(same, 1);
  return rest.toSpliced(rest.findLastIndex(({ at }) => at <= added.at) + 1, 0, added).slice(-MAX_EVENTS);
}
