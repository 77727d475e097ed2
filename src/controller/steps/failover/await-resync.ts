/** Waits for a director to copy the connection tables of its peers, and asks it to do so again. */
import type { AgentState, ResyncState } from '../../../model/status/agent-state.ts';
import { formatResync, isUnderWay } from '../../../model/status/resync.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { type Poll, type PollClock, pollUntil } from '../../reach/poll-clock.ts';
import type { UnsyncedCount } from './unsynced-connections.ts';

const POLL_MS = 500;
/** A resync of a large table is expensive, and an estimate can be too high for a moment. */
const ESTIMATES_BEFORE_RESYNC = 3;
/** A resync from a lame duck skips each entry that the receiver has, and that entry may be about to expire. */
const REPEAT_MS = 20_000;

export interface ResyncWait extends Pick<Poll<unknown>, 'time' | 'signal' | 'timeoutMs'> {
  /** Throws if the director cannot be read. */
  readonly readState: () => Promise<AgentState>;
  readonly doing: (what: string) => void;
  readonly stopping?: () => boolean;
}

/** @returns the resyncs that are not complete when the wait ends */
export function awaitResync({ readState, doing, stopping, ...poll }: ResyncWait): Promise<ResyncState[]> {
  return pollUntil({
    ...poll,
    intervalMs: POLL_MS,
    read: async () => (await readState()).resync?.filter(({ state }) => state !== 'complete') ?? [],
    isDone: (resyncs) => !resyncs.some(isUnderWay) || stopping?.() === true,
    onWait: (resyncs) => doing(`waiting for the ${resyncs.filter(isUnderWay).map(formatResync).join('; ')}`),
  });
}

/** Wraps a count of the connections that a director lacks. If there are any, it asks that director for a resync. */
export function withResyncRequest(
  director: DirectorAgent,
  time: PollClock,
  count: () => Promise<UnsyncedCount>,
): () => Promise<UnsyncedCount> {
  let shortfalls = 0;
  let askedAtMs: number | undefined;
  const isDue = ({ isEstimate }: UnsyncedCount): boolean =>
    askedAtMs === undefined
      ? !isEstimate || ++shortfalls >= ESTIMATES_BEFORE_RESYNC
      : !isEstimate && time.now() - askedAtMs >= REPEAT_MS;
  return async () => {
    const unsynced = await count();
    if (unsynced.count === 0 || unsynced.isUnknown || !isDue(unsynced)) return unsynced;
    askedAtMs = time.now();
    if ((await director.state()).resync !== undefined) await director.post('/v1/resync', {});
    return unsynced;
  };
}
