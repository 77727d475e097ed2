/** Waits for a condition in the state of the agents, which it reads again into the facts of their hosts. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { agentFact } from '../../host/facts/agent-status.ts';
import { AGENT_QUERY } from '../../host/operations/required-host-facts.ts';
import { createHostFailure, toHostFailure } from '../../reach/host-failure.ts';
import { type PollClock, pollUntil } from '../../reach/poll-clock.ts';
import { failHost, type HostRun, type Run, reportActivity } from './run.ts';

export interface AgentWait {
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Returns what the host still waits for, or null. */
  readonly findObstacle: (state: AgentState) => string | null;
  /** Whether the facts are too old for the first look. */
  readonly isStale?: boolean;
  /** Whether a request to stop ends the wait. Otherwise only an abort does. */
  readonly canStop?: boolean;
  readonly time?: PollClock;
}

/** An agent that has just been started or changed can be busy. */
const QUERY = { ...AGENT_QUERY, waitSeconds: { ...AGENT_QUERY.waitSeconds, min: 15 } };

/**
 * An agent that cannot be read is an obstacle too.
 * @returns the first host that still waits after the timeout; else whether the wait has succeeded
 */
export async function waitForAgents(
  run: Run,
  hosts: readonly HostRun[],
  { findObstacle, isStale, canStop, time, ...limits }: AgentWait,
): Promise<boolean | { readonly host: HostRun; readonly why: string }> {
  const waiting = await pollUntil({
    time,
    signal: run.signal,
    ...limits,
    read: async (isFirst) => {
      for (const host of isFirst && !isStale ? [] : hosts)
        if ((canStop && run.stopping()) || !(await refreshAgent(run, host))) return null;
      return hosts.flatMap((host) => {
        const { state, silence } = host.facts.agent ?? {};
        const why = state ? findObstacle(state) : `the agent is not responding: ${silence ?? 'it is not running'}`;
        return why === null ? [] : [{ host, why }];
      });
    },
    isDone: (found) => !found?.length,
    onWait: (found) => found?.forEach(({ host, why }) => void reportActivity(run, host, `waiting: ${why}`)),
  });
  const [first] = waiting ?? [];
  if (first === undefined) return waiting !== null;
  if (!run.signal?.aborted) return first;
  const failure = createHostFailure(first.host.target.wanted.host, `interrupted while waiting: ${first.why}`);
  return failHost(run, first.host, { ...failure, kind: 'interrupted' });
}

/**
 * Reads the current state of the host's agent again, but no other information about the host. Returns false if the
 * connection is lost.
 */
export async function refreshAgent(run: Run, host: HostRun): Promise<boolean> {
  try {
    const step = { name: agentFact.name, text: agentFact.script(QUERY) };
    const { steps } = await host.connection.runScript([step], run.signal ? { signal: run.signal } : {});
    host.facts = { ...host.facts, agent: agentFact.parse(steps[0]?.stdout ?? '') };
    return true;
  } catch (error) {
    return failHost(run, host, toHostFailure(host.target.wanted.host, error));
  }
}
