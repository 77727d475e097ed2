/**
 * Updates directors one at a time: kernel modules, sysctls, systemd units, agent release and configuration. Each
 * director must be ready before the update of the next one starts.
 */

import { countServingRoles } from '../../../model/status/external-vips.ts';
import { AGENT_UNIT, VRRP_UNIT } from '../../host/desired/agent-units.ts';
import { getAgentCore } from '../../host/facts/agent-status.ts';
import { planHostChanges } from '../../host/operations/host-changes.ts';
import { keepDirectorSettingsInUse } from '../../host/operations/realserver-update-phases.ts';
import { buildHostContext } from '../../judge/plan/plan.ts';
import { runNewChecks } from '../../reach/director-agent.ts';
import { createHostFailure } from '../../reach/host-failure.ts';
import { convergeHost, failHost, type HostRun, type Run } from '../run/run.ts';
import { quoteJournal } from '../run/unit-journal.ts';
import { waitForAgents } from '../run/wait-for-agents.ts';
import { checkReadiness, listFaultyInstances } from './director-readiness.ts';

/**
 * How long an agent may take to become ready after it starts. The agent waits at most 10 s for its first health check
 * results, and then waits for Master_Down_Interval.
 */
const READY_TIMEOUT_MS = 60_000;
const POLL_MS = 300;
const JOURNAL_HINT = 'for details, run on the director: journalctl -u lvs-agent -u lvs-vrrp';

/**
 * Sorts the directors into the order in which they are updated. BACKUPs come first, so that the MASTER, or the holder
 * of an external VIP, is updated last. On a new cluster, the preferred director comes first.
 */
export function sortDirectorsForApply(hosts: readonly HostRun[]): HostRun[] {
  // A director whose VRRP process runs without a responding agent may be MASTER, so it follows the known BACKUPs.
  const masters = ({ facts }: HostRun) =>
    getAgentCore(facts.agent)?.vrrp.instances.filter(({ state }) => state === 'MASTER').length ??
    (facts.units[VRRP_UNIT]?.active ? 0.5 : 0);
  const roles = (host: HostRun) => Math.max(masters(host), countServingRoles(host.facts.agent?.state));
  const priority = (host: HostRun) =>
    (host.target.wanted.director?.instances ?? []).reduce((sum, instance) => sum + instance.priority, 0);
  return [...hosts].sort((a, b) => roles(a) - roles(b) || priority(b) - priority(a));
}

export function hasDirectorChanges({ shared }: Run, { target, facts }: HostRun): boolean {
  const wanted = keepDirectorSettingsInUse(target.wanted, facts, shared.isTrial);
  const { steps, changes } = planHostChanges(wanted, facts, buildHostContext(facts, shared));
  return steps.length + changes.length > 0;
}

export async function applyDirector(run: Run, host: HostRun): Promise<boolean> {
  if (!hasDirectorChanges(run, host)) return true;
  const wanted = keepDirectorSettingsInUse(host.target.wanted, host.facts, run.shared.isTrial);
  const faulty = listFaultyInstances(host.facts.agent);
  const action = { doing: 'configuring the director', done: 'configured the director' };
  if (!(await convergeHost(run, host, wanted, action))) return false;
  if (host.facts.agent?.state?.checks.some(({ verdict }) => verdict === 'unknown'))
    await runNewChecks(wanted.host, host.connection, run.signal);
  return await waitUntilReady(run, host, faulty);
}

/**
 * Waits until the agent runs the new release and configuration and is ready.
 * @param faulty - the instances that did not work before the update either
 */
export async function waitUntilReady(run: Run, host: HostRun, faulty: readonly string[] = []): Promise<boolean> {
  const { wanted } = host.target;
  const pinned = run.shared.pins.map(({ instance }) => instance);
  const check = () =>
    checkReadiness(wanted, host.facts.agent, buildHostContext(host.facts, run.shared), pinned, faulty);
  const findObstacle = (): string | null => {
    const state = check();
    return state.ready || state.final ? null : state.why;
  };
  if (!(await waitForAgents(run, [host], { intervalMs: POLL_MS, timeoutMs: READY_TIMEOUT_MS, findObstacle })))
    return false;
  const state = check();
  if (state.ready) return true;
  const hints = [...(state.hints ?? []), ...(await listJournalHints(host))];
  return failHost(run, host, createHostFailure(wanted.host, `${state.why}.`, hints));
}

/**
 * Returns hints that quote the journal of the agent or the VRRP process, whichever does not respond. If both respond,
 * the journal is not quoted, because the agent's state already gives the cause.
 */
async function listJournalHints({ connection, facts }: HostRun): Promise<string[]> {
  const state = facts.agent?.state;
  return state?.vrrp.alive ? [JOURNAL_HINT] : quoteJournal(connection, [state ? VRRP_UNIT : AGENT_UNIT]);
}
