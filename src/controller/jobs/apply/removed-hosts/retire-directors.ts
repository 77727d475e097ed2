/**
 * The first stage of an apply: takes the directors that have left the topology out of service. This must happen before
 * the remaining directors are updated. After their update, they send no advertisements to a removed director, so it
 * would become a second MASTER.
 */

import type { AgentState } from '../../../../model/status/agent-state.ts';
import { listHeldExternalVips } from '../../../../model/status/external-vips.ts';
import { AGENT_UNIT } from '../../../host/desired/agent-units.ts';
import { type ClusterMember, findSameMachine, isStillMember } from '../../../judge/plan/removed-host-records.ts';
import type { RemovedHost } from '../../../judge/plan/removed-hosts-plan.ts';
import type { ClusterAccess } from '../../../judge/verify/verify-cluster.ts';
import { createHostFailure, type HostFailure } from '../../../reach/host-failure.ts';
import { destroyDirector, uninstallAgent } from '../../../steps/clean-host/destroy-host.ts';
import { failHost, type HostRun, type Run } from '../../../steps/run/run.ts';
import { waitForAgents } from '../../../steps/run/wait-for-agents.ts';
import { findExternalVipRisks } from '../../../steps/take-out/external-vip-holders.ts';
import { handOverRoles, listMasterInstances } from './hand-over-roles.ts';
import {
  describeMachine,
  type RemovedHostSession,
  recordCleanUp,
  saveRemovedHosts,
  withRemovedHosts,
} from './removed-host-session.ts';
import { checkRemovedAnnouncer, withdrawRemovedDirector } from './withdraw-removed-director.ts';

/** Agents send one peer sync message per second, so a director that is silent for this long has stopped. */
const SILENCE_MS = 4_000;
/** How long to wait for the others to notice that a director has just been switched off. */
const SILENCE_TIMEOUT_MS = 10_000;
const POLL_MS = 500;

export async function retireRemovedDirectors(
  run: Run,
  directors: readonly HostRun[],
  access: ClusterAccess,
): Promise<boolean> {
  if (run.shared.removed === undefined) return true;
  const { hosts, members } = run.shared.removed;
  if (!(await saveRemovedHosts(run, directors, hosts))) return false;
  const pending = hosts.filter(({ role, isLeftOver }) => role === 'director' && !isLeftOver);
  return withRemovedHosts(run, pending, async (sessions) => {
    // BACKUPs go first, so that no VIP moves to a director that is about to stop.
    for (const session of sessions.toSorted((a, b) => countMasterRoles(a) - countMasterRoles(b))) {
      if (run.stopping()) return false;
      const isRetired =
        'host' in session
          ? await retireDirector(run, directors, session, members, access)
          : await requireSilence(run, directors, session.removed, session.failure);
      const cause = 'failure' in session ? session.failure.message : null;
      if (!isRetired || !(await recordCleanUp(run, directors, session.removed, cause))) return false;
    }
    return true;
  });
}

function countMasterRoles(session: RemovedHostSession): number {
  return 'host' in session ? listMasterInstances(session.host).length : 0;
}

async function retireDirector(
  run: Run,
  directors: readonly HostRun[],
  session: Extract<RemovedHostSession, { host: unknown }>,
  members: readonly ClusterMember[],
  access: ClusterAccess,
): Promise<boolean> {
  const { host, removed } = session;
  const machine = describeMachine(session);
  if (isStillMember(members, machine)) return true;
  const isOurs = [removed.cluster, host.target.wanted.cluster].includes(host.facts.directorOf ?? '');
  const [objection] = isOurs ? findObjections(directors, host) : [];
  if (objection !== undefined)
    return failHost(run, host, createHostFailure(removed.name, `cannot remove this director: ${objection}`));
  const isOutOfService =
    !isOurs ||
    ((await checkRemovedAnnouncer(run, host, access)) &&
      (await handOverRoles(run, directors, host)) &&
      (await withdrawRemovedDirector(run, host, access)));
  if (!isOutOfService) return false;
  // A director that stays as a realserver keeps its other settings. The following stages update them.
  return findSameMachine(members, machine).length > 0 ? uninstallAgent(run, host) : destroyDirector(run, host);
}

/** Lists the external VIPs that the remaining directors cannot serve without the removed one. */
function findObjections(directors: readonly HostRun[], { facts }: HostRun): readonly string[] {
  const own = facts.agent?.state;
  if (own == null) return [];
  const endpoints = directors.flatMap(({ target }) => target.wanted.director?.endpoints ?? []);
  const used = new Set(endpoints.map(({ address }) => address));
  const externalVips = [...used].filter((address) => listHeldExternalVips(own).includes(address));
  const others = directors.flatMap((one) => one.facts.agent?.state ?? []);
  return findExternalVipRisks({ externalVips }, [own, ...others], own.director).objections;
}

/** Fails if a removed director that SSH cannot reach still runs, because nothing would keep it from being MASTER. */
async function requireSilence(
  run: Run,
  directors: readonly HostRun[],
  removed: RemovedHost,
  { message }: HostFailure,
): Promise<boolean> {
  const { name } = removed;
  const findObstacle = (state: AgentState): string | null =>
    hearsDirector(state, removed) ? `still hears the removed director ${name}` : null;
  const wait = { intervalMs: POLL_MS, timeoutMs: SILENCE_TIMEOUT_MS, isStale: true, canStop: true, findObstacle };
  // A director that has no agent yet has nothing to report.
  const listening = directors.filter(({ facts }) => facts.agent?.state || facts.units[AGENT_UNIT]?.active);
  const end = await waitForAgents(run, listening, wait);
  if (typeof end === 'boolean') return end;
  const danger = end.host.facts.agent?.state
    ? 'it still runs and would become a second MASTER'
    : `it may still run (${end.why})`;
  const why = `cannot remove director ${name}: ${danger}, but SSH cannot reach it (${message})`;
  const hint = `add ${name} to the inventory, or stop lvs-agent on it, or switch it off; then apply again`;
  return failHost(run, end.host, createHostFailure(end.host.target.wanted.host, why, [hint]));
}

function hearsDirector({ at, exchange, vrrp }: AgentState, { name, addresses }: RemovedHost): boolean {
  const heardAt = exchange?.peers.find(({ director }) => director === name)?.heardAt ?? null;
  const isMaster = vrrp.instances.some(
    ({ state, master }) => state === 'BACKUP' && addresses.some((address) => address === master),
  );
  return isMaster || (heardAt !== null && at - heardAt < SILENCE_MS);
}
