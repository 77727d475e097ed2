/** Waits for a director to copy the connection tables of its peers, and asks it to do so again. */
import type { AgentState, ResyncState } from '../../../model/status/agent-state.ts';
import { formatResync, isUnderWay } from '../../../model/status/resync.ts';
import type { DirectorAgent } from '../director-agent.ts';
import { type Poll, pollUntil } from '../poll-clock.ts';
import type { UnsyncedCount } from './unsynced-connections.ts';

const POLL_MS = 500;
/** A resync of a large table is expensive, and an estimate can be too high for a moment. */
const ESTIMATES_BEFORE_RESYNC = 3;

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

/** Wraps a count of the connections that a director lacks. If there are any, it asks that director once for a resync. */
export function withResyncRequest(
  director: DirectorAgent,
  count: () => Promise<UnsyncedCount>,
): () => Promise<UnsyncedCount> {
  let [shortfalls, hasAsked] = [0, false];
  return async () => {
    const unsynced = await count();
    if (unsynced.count === 0 || unsynced.isUnknown || hasAsked) return unsynced;
    hasAsked = !unsynced.isEstimate || ++shortfalls >= ESTIMATES_BEFORE_RESYNC;
    if (hasAsked && (await director.state()).resync !== undefined) await director.post('/v1/resync', {});
    return unsynced;
  };
}
