/**
 * The last stage of an apply: cleans up the realservers that have left the topology, after their connections have
 * ended. A realserver that cannot be cleaned up does not fail the apply, but is reported as left over.
 */

import type { AgentState } from '../../../../model/status/agent-state.ts';
import { type ClusterMember, isStillMember } from '../../../judge/plan/removed-host-records.ts';
import type { RemovedHost } from '../../../judge/plan/removed-hosts-plan.ts';
import { destroyHost, planDestroy } from '../../../steps/clean-host/destroy-host.ts';
import { type HostRun, type Run, reportActivity } from '../../../steps/run/run.ts';
import { waitForAgents } from '../../../steps/run/wait-for-agents.ts';
import { hasDrainingDestination } from '../../../steps/take-out/hosts-in-use.ts';
import { getSystem } from '../../../system.ts';
import { describeMachine, type RemovedHostSession, recordCleanUp, withRemovedHosts } from './removed-host-session.ts';

/** Slightly longer than the default `drain.timeout`, after which the directors delete a destination anyway. */
const DRAIN_TIMEOUT_MS = 630_000;
const POLL_MS = 1_000;

export async function cleanUpRemovedRealservers(run: Run, directors: readonly HostRun[]): Promise<boolean> {
  const { hosts = [], members = [] } = run.shared.removed ?? {};
  const pending = hosts.filter(({ role, isLeftOver }) => role === 'realserver' && !isLeftOver);
  if (pending.length === 0) return true;
  const outdated = listOutdatedDirectors(run, directors, members);
  if (outdated.length > 0) {
    const names = pending.map(({ name }) => name).join(', ');
    const message = `${names} cannot be cleaned up yet, because ${outdated.join(', ')} may still send traffic there. Run lvsctl apply for all directors.`;
    run.emit({ type: 'warning', message });
    return true;
  }
  const deadline = getSystem().now() + DRAIN_TIMEOUT_MS;
  return withRemovedHosts(run, pending, async (sessions) => {
    for (const session of sessions) {
      const cause = await cleanUpRealserver(run, directors, session, { members, deadline });
      if (run.stopping() || directors.some(({ failure }) => failure !== null)) return false;
      if (!(await recordCleanUp(run, directors, session.removed, cause))) return false;
    }
    return true;
  });
}

function listOutdatedDirectors(run: Run, directors: readonly HostRun[], members: readonly ClusterMember[]): string[] {
  const updated = directors
    .filter(({ facts }) => facts.agent?.state?.config.hash === run.shared.configHash)
    .map(({ target }) => target.wanted.host);
  return members.filter(({ name, role }) => role === 'director' && !updated.includes(name)).map(({ name }) => name);
}

/** Cleans up a removed realserver. Returns why that failed, or null if nothing of the cluster remains on the host. */
async function cleanUpRealserver(
  run: Run,
  directors: readonly HostRun[],
  session: RemovedHostSession,
  { members, deadline }: { readonly members: readonly ClusterMember[]; readonly deadline: number },
): Promise<string | null> {
  if ('failure' in session) return session.failure.message;
  const { host, removed } = session;
  if (isStillMember(members, describeMachine(session)) || planDestroy(host, run.shared).length === 0) return null;
  reportActivity(run, host, 'removed from the topology; waiting for its connections to end');
  if (!(await waitUntilDrained(run, directors, removed, deadline))) return 'it still has connections';
  // Drop `failed` events. A failure is reported as a warning, and the run history must not count the apply as failed.
  const emit: Run['emit'] = (event) => (event.type === 'failed' ? undefined : run.emit(event));
  await destroyHost({ ...run, emit }, host);
  return host.failure?.message ?? null;
}

async function waitUntilDrained(
  run: Run,
  directors: readonly HostRun[],
  { name, addresses }: RemovedHost,
  deadline: number,
): Promise<boolean> {
  const findObstacle = (state: AgentState): string | null =>
    hasDrainingDestination(state, addresses) ? `the removed host ${name} still has connections` : null;
  const wait = {
    intervalMs: POLL_MS,
    timeoutMs: deadline - getSystem().now(),
    isStale: true,
    canStop: true,
    findObstacle,
  };
  return (await waitForAgents(run, directors, wait)) === true;
}
