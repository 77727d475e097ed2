/**
 * The controller's side of a trial. An agent undoes a configuration that is on trial unless lvsctl renews the trial and
 * finally confirms it, so a bad change does not stay if lvsctl dies.
 */

import type { AgentState, UndoneTrial } from '../../../model/status/agent-state.ts';
import { AgentClient } from '../../reach/agent-client/client.ts';
import { createDirectorAgent } from '../../reach/director-agent.ts';
import { repeatEvery } from '../../reach/poll-clock.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import { type HostRun, type Run, reportActivity } from '../run/run.ts';

/** Three renewals in a row may get lost before the trial ends. */
const RENEW_MS = 10_000;

/**
 * Whether going back could help this director. It could not without an earlier configuration. The last director of an
 * incompatible VRRP change must not go back alone, because the others would no longer hear it.
 */
export function canGoBack({ hosts, shared }: Run, host: HostRun): boolean {
  const { state, current } = host.facts.agent ?? { state: null, current: null };
  const hasOther = state === null ? current !== null : !['', shared.configHash].includes(state.config.hash);
  const isLast = hosts.every(
    (other) =>
      other === host ||
      other.target.wanted.director === null ||
      other.facts.agent?.state?.config.hash === shared.configHash,
  );
  return hasOther && !(shared.pins.length > 0 && isLast);
}

/**
 * Runs `work`, which installs a configuration on trial, and keeps the trial alive meanwhile. Ends a trial that `work` has
 * not confirmed. The renewals use their own SSH channels, because one script in the shell can last longer than a trial.
 */
export async function withTrial<Result>(run: Run, host: HostRun, work: (run: Run) => Promise<Result>): Promise<Result> {
  const name = host.target.wanted.host;
  const client = new AgentClient(name, host.connection);
  const ended = new AbortController();
  const renew = () => client.request('POST', '/v1/trial/renew', { hash: run.shared.configHash }, ended);
  // The verification notices a trial that has ended.
  const stopRenewing = repeatEvery(RENEW_MS, () => renew().catch(() => undefined));
  host.trial = 'open';
  try {
    return await work({ ...run, shared: { ...run.shared, isTrial: true } });
  } finally {
    stopRenewing();
    ended.abort();
    // An agent that cannot be reached goes back by itself.
    if (host.trial === 'open')
      await createDirectorAgent(name, host.connection, run.signal)
        .post('/v1/trial/undo', { reason: 'lvsctl stopped before it had verified the change' })
        .catch(() => undefined);
  }
}

/**
 * Makes the new configuration permanent. Without a trial, it only tests that the director still runs it.
 * @throws HostError or an SSH transport error
 */
export async function confirmTrial(run: Run, host: HostRun): Promise<void> {
  if (host.trial === 'open') host.trial = 'confirming';
  const agent = createDirectorAgent(host.target.wanted.host, host.connection, run.signal);
  await agent.post('/v1/trial/confirm', { hash: run.shared.configHash });
  if (host.trial !== undefined) reportActivity(run, host, `confirmed generation ${run.shared.generation}`);
  host.trial = undefined;
  const state = host.facts.agent?.state;
  if (state) setAgentState(host, { ...state, trial: undefined });
}

export function setAgentState(host: HostRun, state: AgentState): void {
  const { agent } = host.facts;
  if (agent !== null) host.facts = { ...host.facts, agent: { ...agent, state, silence: null } };
}

/** Returns the trial of this configuration if the agent has undone it. */
export function findUndoneTrial(state: AgentState | null | undefined, hash: string): UndoneTrial | undefined {
  return state?.undoneTrial?.hash === hash ? state.undoneTrial : undefined;
}

/**
 * Ends the trials of a run that has died, so that a new run starts from confirmed configurations. Call this only with the
 * cluster lock.
 * @returns whether there was one
 * @throws HostError or an SSH transport error
 */
export async function undoAbandonedTrials(
  snapshots: readonly HostSnapshot[],
  report: (host: string, what: string) => void,
): Promise<boolean> {
  const abandoned = snapshots.flatMap((own) => ('facts' in own && own.facts.agent?.state?.trial ? [own] : []));
  for (const { target, connection } of abandoned) {
    report(target.wanted.host, 'undoing the trial of an interrupted run');
    await createDirectorAgent(target.wanted.host, connection).post('/v1/trial/undo', {
      reason: 'its run was interrupted, and another run has started',
    });
  }
  return abandoned.length > 0;
}
