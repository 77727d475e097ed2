/** Waits for a director that joins its announcements. The agent itself decides when it is ready to announce. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import { isRouted } from '../../../model/status/announcements.ts';
import { RESYNC_LIMIT_MS } from '../../../model/status/resync.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { type PollClock, pollUntil } from '../../reach/poll-clock.ts';
import { awaitResync } from '../failover/await-resync.ts';

/** The agent waits at most 30 s for its peers, and a BGP session needs a few seconds. */
const JOIN_TIMEOUT_MS = 60_000;
const POLL_MS = 500;

export interface JoinWait {
  readonly agent: DirectorAgent;
  /** The limit of each wait, or null for the defaults. */
  readonly timeoutMs: number | null;
  readonly doing: (what: string) => void;
  readonly stopping: () => boolean;
  readonly time: PollClock;
}

export interface JoinProblem {
  /** Whether the agent itself keeps the VIPs withdrawn, for example because of a tracked file. */
  readonly isWithdrawn: boolean;
  readonly why: string;
}

/** @returns null once the director exports all its VIPs */
export async function awaitAnnouncement(wait: JoinWait): Promise<JoinProblem | null> {
  const { agent, timeoutMs, doing, stopping, time } = wait;
  await awaitResync({ ...wait, timeoutMs: timeoutMs ?? RESYNC_LIMIT_MS, readState: () => agent.state() });
  return pollUntil({
    time,
    timeoutMs: timeoutMs ?? JOIN_TIMEOUT_MS,
    intervalMs: POLL_MS,
    read: async () => findJoinProblem(await agent.state()),
    isDone: (problem) => problem === null || problem.isWithdrawn || stopping(),
    onWait: (problem) => doing(`waiting: ${problem?.why}`),
  });
}

/** An announcement that is still joining comes before one that is withdrawn. */
export function findJoinProblem(state: AgentState): JoinProblem | null {
  const missing = state.bgp?.announcements.filter((own) => !isRouted(state, own)) ?? [];
  const first = missing.find((own) => own.state !== 'withdrawn') ?? missing[0];
  if (first === undefined) return null;
  const down = state.bgp?.sessions?.find(({ isEstablished }) => !isEstablished);
  const cause =
    first.reason ??
    (down ? `the BGP session with ${down.peer} is down (${down.detail})` : 'BIRD has not exported the route');
  return {
    isWithdrawn: first.state === 'withdrawn',
    why: `${state.director} does not announce ${first.name}: ${cause}`,
  };
}
