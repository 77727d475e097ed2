/** Reads the directors for a maintenance, which needs all of them. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { isRead, isUnread, type ReadDirector } from '../../../model/status/director-view.ts';
import type { DirectorPool } from '../../reach/director-pool.ts';
import { HostError } from '../../reach/host-failure.ts';
import { type PollClock, pollUntil } from '../../reach/poll-clock.ts';

export type DirectorConnections = Pick<DirectorPool, 'views' | 'agents'>;

export interface DirectorWait {
  readonly connections: DirectorConnections;
  readonly doing: (host: string, what: string) => void;
  readonly stopping: () => boolean;
  readonly time: PollClock;
}

/** How long to wait for a director to respond. An agent restart or a reconnect takes much less time. */
const DIRECTOR_TIMEOUT_MS = 60_000;
const POLL_MS = 1_000;

export async function fetchAllStates(wait: DirectorWait): Promise<AgentState[]> {
  return (await fetchAllViews(wait)).map(({ state }) => state);
}

/** Like {@link fetchAllViews}, but returns the state of one director. */
export async function fetchState(wait: DirectorWait, director: string): Promise<AgentState> {
  const own = (await fetchAllViews(wait)).find((view) => view.director === director);
  if (own === undefined) throw new RangeError(`${director} is not a director`);
  return own.state;
}

/**
 * Polls until every director responds.
 * @throws HostError after a timeout or a request to stop, because a director that does not respond might still send
 * traffic to a host under maintenance
 */
export async function fetchAllViews({ connections, doing, stopping, time }: DirectorWait): Promise<ReadDirector[]> {
  const views = await pollUntil({
    time,
    intervalMs: POLL_MS,
    timeoutMs: DIRECTOR_TIMEOUT_MS,
    read: () => connections.views(),
    isDone: (all) => all.every(isRead) || stopping(),
    onWait: (all) =>
      all.filter(isUnread).forEach(({ director, silence }) => void doing(director, `waiting: ${silence}`)),
  });
  const [unread] = views.filter(isUnread);
  if (unread === undefined) return views.filter(isRead);
  throw new HostError(
    unread.director,
    `maintenance requires all directors, but this one is not responding: ${unread.silence}`,
    ['to continue without it, run lvsctl drain REALSERVER --wait, do the work, then run lvsctl undrain REALSERVER'],
  );
}
