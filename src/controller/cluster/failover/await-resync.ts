/** Waits for a director to copy the connection tables of its peers, and asks it to do so again. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import { formatResync, isUnderWay } from '../../../model/status/resync.ts';
import type { DirectorAgent } from '../director-agent.ts';
import { type Poll, pollUntil } from '../poll-clock.ts';
import type { UnsyncedCount } from './unsynced-connections.ts';

const POLL_MS = 500;
/** A resync of a large table is expensive, and an estimate can be too high for a moment. */
const ESTIMATES_BEFORE_RESYNC = 3;

export interface ResyncWait extends Pick<Poll<unknown>, 'time' | 'signal' | 'timeoutMs'> {
  readonly readState: () => Promise<AgentState | null>;
  readonly doing: (what: string) => void;
  readonly stopping?: () => boolean;
}

/** @returns the progress of a resync that is still under way when the wait ends, or null */
export function awaitResync({ readState, doing, stopping, ...poll }: ResyncWait): Promise<string | null> {
  return pollUntil({
    ...poll,
    intervalMs: POLL_MS,
    read: async () => {
      const resync = (await readState())?.resync?.find(isUnderWay);
      return resync === undefined ? null : formatResync(resync);
    },
    isDone: (progress) => progress === null || stopping?.() === true,
    onWait: (progress) => doing(`waiting for the ${progress}`),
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
