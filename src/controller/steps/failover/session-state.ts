/** The steps of a planned failover for the state that connection sync leaves out. They throw HostError and ConnectionFailure. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import { countUntracked } from '../../judge/diagnose/untracked-connections.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { type PollClock, pollUntil } from '../../reach/poll-clock.ts';
import { formatConnectionCount } from '../drain/drain-messages.ts';
import type { FailoverMove } from './failover-move.ts';
import { isSmall, type UnsyncedCount } from './unsynced-connections.ts';

const POLL_MS = 500;
/** The agent passes a request on to conntrackd within a second. */
const CONNTRACKD_TIMEOUT_MS = 5_000;

export interface SessionStep {
  readonly move: FailoverMove;
  readonly old: DirectorAgent;
  readonly successor: DirectorAgent;
  readonly doing: (director: string, what: string) => void;
  readonly time: PollClock;
}

/** A resync also corrects the templates whose sync message was lost. That of a large table would take minutes. */
export async function requestTemplates({ move, successor }: SessionStep): Promise<void> {
  const state = move.hasPersistence && (await successor.state());
  if (state && state.resync !== undefined && isSmall(state)) await successor.post('/v1/resync', {});
}

/** @returns the routed connections that the next MASTER still lacks */
export function waitForConntrackd({ move, old, successor, doing, time }: SessionStep): Promise<UnsyncedCount> {
  let hasAsked = false;
  return pollUntil({
    time,
    intervalMs: POLL_MS,
    timeoutMs: CONNTRACKD_TIMEOUT_MS,
    read: async () => {
      const missing = await countUntracked(old, successor);
      if (missing.count > 0 && !hasAsked) await old.post('/v1/resync', {});
      hasAsked = true;
      return missing;
    },
    isDone: ({ count }) => count === 0,
    onWait: ({ count, isEstimate }) =>
      doing(move.to, `waiting for conntrackd to copy ${formatConnectionCount(count, isEstimate)} from ${move.from}`),
  });
}

export interface SourceNatOutcome {
  /** The connections that the new MASTER has reset. */
  readonly reset: number;
  readonly caveats: readonly string[];
}

/** Call this before the VIPs move. */
export async function countDoomedConnections({ move, old }: SessionStep): Promise<SourceNatOutcome> {
  const { resetServices = [] } = move;
  const services = resetServices.length === 0 ? [] : (await old.state()).ipvs.services;
  const counts = resetServices.map((name) => {
    const destinations = services.filter((own) => own.name === name).flatMap((own) => own.destinations);
    return { name, count: destinations.reduce((sum, { active }) => sum + active, 0) };
  });
  return {
    reset: counts.reduce((sum, { count }) => sum + count, 0),
    caveats: counts.map(
      ({ name, count }) =>
        `the failover has reset ${formatConnectionCount(count)} of service ${name}, whose source was an address of ${move.from}; give \`source_nat\` a VIP to keep them`,
    ),
  };
}

/** Waits until the new MASTER has restored the connections whose source is a VIP. */
export async function waitForSourceNat(
  { move, successor, doing, time }: SessionStep,
  timeoutMs: number,
): Promise<SourceNatOutcome> {
  if (!move.restoresSourceNat) return { reset: 0, caveats: [] };
  const takeover = await pollUntil({
    time,
    intervalMs: POLL_MS,
    timeoutMs,
    read: async () => (await successor.state()).sourceNatTakeover ?? OLDER_AGENT,
    isDone: ({ isRunning }) => !isRunning,
    onWait: () => doing(move.to, 'restoring the source NAT connections'),
  });
  const { isRunning, lost, problem } = takeover;
  const cause = isRunning ? 'it is still restoring them' : problem;
  return {
    reset: lost,
    caveats: [
      ...(cause === null ? [] : [`source NAT connections can hang on ${move.to}: ${cause}`]),
      ...(lost === 0
        ? []
        : [
            `${move.to} has reset ${formatConnectionCount(lost)} (source NAT), because it could not give them the same source address and port`,
          ]),
    ],
  };
}

const OLDER_AGENT: NonNullable<AgentState['sourceNatTakeover']> = {
  isRunning: false,
  restored: 0,
  lost: 0,
  problem: 'its agent is older than 0.36.0',
};
