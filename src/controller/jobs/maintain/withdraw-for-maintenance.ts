/** Withdraws a director for its maintenance, and announces it again. An operator's own withdrawal is never changed. */
import { listAnnouncementsOf } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import type { Finding } from '../../../model/finding.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { WithdrawalState } from '../../../model/status/bgp-state.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { HostError } from '../../reach/host-failure.ts';
import type { PollClock } from '../../reach/poll-clock.ts';
import { formatMaintenanceReason, MAINTENANCE_CLAIM } from '../../steps/drain/maintenance-drains.ts';
import { awaitAnnouncement } from '../../steps/take-out/await-announcement.ts';
import { DEFAULT_WITHDRAWAL_TIMEOUT_MS, withdrawDirector } from '../../steps/take-out/withdraw-director.ts';
import { findTemporaryWithdrawalObjections } from '../../steps/take-out/withdrawal-objections.ts';
import { type DirectorConnections, fetchAllViews, fetchState } from './director-connections.ts';
import type { HostProblem, MaintenanceVerifier } from './maintenance-verifier.ts';

export interface AnnouncerMaintenance {
  readonly config: Config;
  readonly connections: DirectorConnections;
  readonly director: string;
  /** The limit of each wait, or null for the defaults. */
  readonly timeoutMs: number | null;
  readonly doing: (host: string, what: string) => void;
  readonly warn: (message: string) => void;
  readonly stopping: () => boolean;
  readonly time: PollClock;
}

export interface MaintenanceWithdrawal extends Omit<WithdrawalState, 'writeError'> {
  readonly director: string;
}

/** Returns the withdrawals that `lvsctl maintain` has made. */
export function findMaintenanceWithdrawals(states: readonly AgentState[]): MaintenanceWithdrawal[] {
  return states.flatMap(({ director, bgp }) => {
    if (bgp?.withdrawal === undefined) return [];
    const { owner, reason, since } = bgp.withdrawal;
    return MAINTENANCE_CLAIM(reason ?? '') ? [{ director, owner, reason, since }] : [];
  });
}

export function findMaintenanceObjections(
  config: Config,
  states: readonly AgentState[],
  director: string,
  findings?: readonly Finding[],
): string[] {
  const own = states.find((state) => state.director === director);
  const views = states.map((state) => ({ director: state.director, state }));
  const objections = own ? findTemporaryWithdrawalObjections(config, own, views, findings) : [];
  return objections.map((objection) => `cannot withdraw ${director}: ${objection}`);
}

/** @returns why the other directors cannot take the announced traffic of this one, or null */
export async function checkWithdrawal(
  options: AnnouncerMaintenance,
  verifier: MaintenanceVerifier,
): Promise<HostProblem | null> {
  const { config, director } = options;
  const findings = listAnnouncementsOf(config, director).length === 0 ? [] : await verifier.listFindings();
  const objections = findMaintenanceObjections(config, await fetchNamedStates(options), director, findings);
  return objections.length === 0 ? null : { why: objections.join('; '), hints: ['lvsctl status shows the directors'] };
}

/** @returns null once the work may start. Otherwise the director may be withdrawn or not. */
export async function withdrawForMaintenance(
  options: AnnouncerMaintenance,
  owner: string,
  what: string,
): Promise<HostProblem | null> {
  const { connections, director, timeoutMs } = options;
  const { agent, state } = await readDirector(options);
  if (!state.bgp?.announcements.length) return null;
  const problem = await withdrawDirector({
    ...options,
    agent,
    readViews: () => connections.views(),
    request: state.bgp.withdrawal === undefined ? { owner, reason: formatMaintenanceReason(what) } : null,
    timeoutMs: timeoutMs ?? DEFAULT_WITHDRAWAL_TIMEOUT_MS,
    doing: (text) => options.doing(director, text),
  });
  // The directors that take the traffic must have survived the wait.
  if (problem === null) await fetchAllViews(options);
  return problem;
}

/** @returns why the director does not announce after its maintenance, or null */
export async function announceAfterMaintenance(options: AnnouncerMaintenance): Promise<string | null> {
  const { director, warn } = options;
  const { agent, state } = await readDirector(options);
  if (state.bgp === undefined) return null;
  if (findMaintenanceWithdrawals([state]).length > 0) await agent.post('/v1/announce', {});
  const problem = await awaitAnnouncement({ ...options, agent, doing: (what) => options.doing(director, what) });
  if (!problem?.isWithdrawn) return problem?.why ?? null;
  warn(problem.why);
  return null;
}

/** An agent keeps its old name until a rename in the topology is applied. */
async function fetchNamedStates(options: AnnouncerMaintenance): Promise<AgentState[]> {
  return (await fetchAllViews(options)).map(({ director, state }) => ({ ...state, director }));
}

async function readDirector(options: AnnouncerMaintenance): Promise<{ agent: DirectorAgent; state: AgentState }> {
  const { connections, director } = options;
  const state = await fetchState(options, director);
  const agent = connections.agents().get(director);
  if (agent === undefined) throw new HostError(director, 'the connection was lost');
  return { agent, state };
}
