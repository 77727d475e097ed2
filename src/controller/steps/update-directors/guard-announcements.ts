/** Keeps the order in which directors join and leave the announcements during an apply. */
import { listAnnouncementsOf } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import { isSyncActive } from '../../../model/config/connection-sync.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { listLeasedVips } from '../../../model/status/announcements.ts';
import { findReadState, listReadStates } from '../../../model/status/director-view.ts';
import { RESYNC_LIMIT_MS } from '../../../model/status/resync.ts';
import { type ClusterAccess, readDirectors } from '../../judge/verify/verify-cluster.ts';
import { createDirectorAgent } from '../../reach/director-agent.ts';
import { createHostFailure, toHostFailure } from '../../reach/host-failure.ts';
import { awaitResync } from '../failover/await-resync.ts';
import { failHost, type HostRun, type Run, reportActivity } from '../run/run.ts';
import { findWithdrawalObjections } from '../take-out/withdrawal-objections.ts';

/**
 * Lists the announcing directors that do not know a joining one. They would refuse to give it their connections and
 * drains, so it would announce without them.
 */
function listUnawareDirectors(config: Config, host: HostRun, others: readonly AgentState[]): string[] {
  if (!isJoining(config, host)) return [];
  const name = host.target.wanted.host;
  const addresses = config.directors.find((one) => one.name === name)?.dips.map(({ address }) => address) ?? [];
  const isAware = ({ exchange }: AgentState): boolean =>
    exchange?.peers.some(({ director, address }) => director === name || addresses.some((own) => own === address)) ??
    false;
  return others.flatMap((state) =>
    state.director !== name && listLeasedVips(state).length > 0 && !isAware(state) ? [state.director] : [],
  );
}

/** Moves the directors that join an announcement of other directors to the end. */
export function sortJoinersLast(config: Config, hosts: readonly HostRun[], all: readonly HostRun[]): HostRun[] {
  const states = all.flatMap(({ facts }) => facts.agent?.state ?? []);
  const rank = (host: HostRun): number => Math.min(1, listUnawareDirectors(config, host, states).length);
  return hosts.toSorted((a, b) => rank(a) - rank(b));
}

/** Call this before a director gets the new configuration. Returns false if the apply must stop. */
export async function guardAnnouncements(run: Run, host: HostRun, access: ClusterAccess): Promise<boolean> {
  const [{ config }, name] = [access, host.target.wanted.host];
  const hasAll = listAnnouncementsOf(config, name).length === config.bgp?.announcements.length;
  if (config.bgp === undefined || (hasAll && !isJoining(config, host))) return true;
  // The facts of the other directors can be older than their update.
  const views = await readDirectors(access);
  const own = findReadState(views, name) ?? host.facts.agent?.state;
  const refuse = (why: string, hint: string): boolean =>
    failHost(run, host, { ...createHostFailure(name, why, [hint]), kind: 'policy' });
  const [objection] = own ? findWithdrawalObjections(config, { ...own, director: name }, views) : [];
  if (objection !== undefined)
    return refuse(`cannot withdraw this director: ${objection}`, 'add or repair the other directors first');
  const unaware = listUnawareDirectors(config, host, listReadStates(views)).join(', ');
  if (unaware === '' || !isSyncActive(config)) return true;
  return refuse(
    `cannot add this director: it could not copy the connections of ${unaware}, where it is not known yet`,
    `apply the topology to ${unaware} first, or to all directors in one run`,
  );
}

/** Whether the director gets announcements, and had no lease when its facts were read. */
export function isJoining(config: Config, { target, facts }: HostRun): boolean {
  const state = facts.agent?.state;
  return listAnnouncementsOf(config, target.wanted.host).length > 0 && !(state && listLeasedVips(state).length > 0);
}

/** Waits while a joining director copies the connections. That can take longer than the verification waits. */
export async function awaitJoin(run: Run, host: HostRun, access: ClusterAccess): Promise<boolean> {
  const name = host.target.wanted.host;
  try {
    await awaitResync({
      readState: createDirectorAgent(name, host.connection, run.signal).state,
      timeoutMs: RESYNC_LIMIT_MS,
      doing: (what) => reportActivity(run, host, what),
      stopping: run.stopping,
      time: access.time,
    });
    return true;
  } catch (error) {
    return failHost(run, host, toHostFailure(name, error));
  }
}
