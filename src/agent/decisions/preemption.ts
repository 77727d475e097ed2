/** Decides whether a BACKUP claims the role or abstains. Each refusal says what would end it. */
import type { Peer } from '../peer-sync/peer-state.ts';
import type { Restraint } from '../vrrp/protocol/instance-state.ts';
import { QUIET_PRIORITY_DIVISOR } from '../vrrp/protocol/restraints.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { type AgentView, hasSilentPeer } from './agent-view.ts';
import type { LocalGroup } from './local-instances.ts';
import { findObstacle } from './obstacles.ts';
import { type Candidate, mustAbstain, readRank, readStanding, type Shortfall, type Verdict } from './ranks.ts';

export interface Situation extends Candidate {
  readonly group: LocalGroup;
  readonly reports: readonly InstanceReport[];
  readonly masters: readonly Peer[];
  /** Whether the MASTER has recently ignored this director's advertisements (rivals.ts). */
  readonly isIgnored: boolean;
  readonly awaitsResync: boolean;
}

interface History {
  readonly shortfall: Shortfall | undefined;
  readonly rests: boolean;
  /** For how long the MASTER has seemed to be cut off. */
  readonly suspectedMs: number;
}

/** A MASTER gets the restraint too, so that it is in place when the instance steps down. */
export function decideAsBackup(
  view: AgentView,
  situation: Situation,
  history: History,
): Verdict & { readonly restraint: Restraint } {
  const { group, reports, masters } = situation;
  const [risk, master] = [findRisk(view, situation), masters[0]?.director ?? reports[0]?.master];
  if (risk === undefined && history.suspectedMs >= 2 * group.graceMs) {
    const reason = `takes over, because ${master} has no clients and may be cut off from them`;
    return { action: 'claim', reason, restraint: { isPreempting: true } };
  }
  const objection = risk ?? (group.preempts ? findDelay(view, situation) : undefined);
  const restraint: Restraint = group.preempts && objection !== undefined ? { isNonPreempting: true } : {};
  const abstain = (why: string) =>
    ({ action: 'abstain', reason: `does not serve, because ${why}`, restraint }) as const;
  const obstacle = findOwnObstacle(view, situation, history);
  if (obstacle !== undefined) return abstain(obstacle);
  if (master == null) return { action: 'claim', reason: 'takes over soon, because no MASTER advertises', restraint };
  if (objection !== undefined) return abstain(objection);
  const unless = 'it takes over if that director fails or ranks lower, or with lvsctl failover';
  if (!group.preempts) return abstain(`${master} is MASTER and preempt is off; ${unless}`);
  if (reports.some(({ lastAdvert, priority }) => (lastAdvert?.priority ?? 0) >= priority))
    return abstain(`its priority is not above that of ${master}; ${unless}`);
  const reason = `preempts ${master} after preempt_delay; if it has handed over, it waits for lvsctl failover`;
  return { action: 'claim', reason, restraint };
}

function findOwnObstacle(
  { vrrp }: AgentView,
  { reports }: Situation,
  { shortfall, rests }: History,
): string | undefined {
  const [fault, held] = [reports.find(({ state }) => state === 'FAULT'), reports.find((own) => own.waitingFor)];
  if (!vrrp.isAlive || reports.length === 0) return 'its VRRP process does not report; check the unit lvs-vrrp';
  if (fault) return `it is in FAULT (${fault.cause}); it can serve again when that ends`;
  if (shortfall) return `${shortfall.cause}; until that ends, it takes over only if no MASTER is left`;
  if (rests) return 'it rests after a failover; for now, it takes over only from a dead MASTER or with lvsctl failover';
  return held && `it waits for ${held.waitingFor}`;
}

/** Says why the clients could be worse off here than on the MASTER, and what would change that. */
function findRisk(view: AgentView, situation: Situation): string | undefined {
  const { vips, obstacles, rank, masters } = situation;
  if (findObstacle(obstacles, 'unconfirmed', 'tracker-unknown'))
    return 'a check or a tracker has no result yet; it waits for that';
  const ranks = masters.map((peer) => readRank(view, peer, vips));
  // A MASTER without peer sync counts as healthy.
  if (ranks.length === 0 ? rank.failing > 0 : ranks.some((master) => mustAbstain(situation, master)))
    return 'a service or a tracker fails here; until that is repaired, it replaces only a MASTER that is dead or worse';
  // Such a MASTER has lowered its priority, and this director may be about to see the same failure.
  if ((masters.length > 1 || hasSilentPeer(view)) && ranks.some(({ failing, isUnproven }) => failing && !isUnproven))
    return 'the failure of the MASTER may also appear here; it takes over when the MASTER hands over';
  return undefined;
}

/** Says why a group with `preempt: true` waits all the same, and for what. */
function findDelay(view: AgentView, situation: Situation): string | undefined {
  const { group, masters, isIgnored, awaitsResync } = situation;
  if (view.isOnTrial) return 'its configuration is on trial; it may preempt when lvsctl has confirmed it';
  if (isIgnored) return 'the MASTER has ignored its advertisements; it tries again after 5 minutes';
  if (isSplit(view, situation) || group.members.some(({ name }) => view.vrrp.severed.has(name)))
    return 'it reaches the MASTER on only some networks; it may preempt when they are repaired';
  // The others preempt only after a failure of the MASTER, which cannot wait.
  if (!group.members.some(({ priority, speakers }) => speakers.some((other) => other.priority < priority)))
    return undefined;
  if (awaitsResync) return 'it is copying the connections; it may preempt after the resync';
  if (masters.some(({ lastMessage }) => lastMessage?.isRecipientUnheard))
    return 'its peer sync messages do not reach the MASTER; it may preempt when they do';
  return undefined;
}

/** Whether a sync group hears its MASTER on one network but not on that of peer sync. Either director may be cut off. */
function isSplit(view: AgentView, { reports, masters }: Situation): boolean {
  const heard = reports.filter((report) => hearsMaster(view, report)).length;
  return masters.length === 0 && heard > 0 && heard < reports.length;
}

function hearsMaster({ vrrp }: AgentView, { state, lastAdvert, advertIntervalMs }: InstanceReport): boolean {
  return state === 'BACKUP' && (vrrp.reported?.wallMs ?? 0) - (lastAdvert?.at ?? 0) < 2 * advertIntervalMs;
}

/**
 * Whether the MASTER still advertises but has no clients, and may be cut off from them. Only a takeover shows which of
 * the two directors the clients can reach.
 */
export function isMasterCutOff(view: AgentView, situation: Situation): boolean {
  const { group, vips, reports, masters } = situation;
  if (reports.some(({ state }) => state !== 'BACKUP')) return false;
  if (masters.length > 0) return masters.every((peer) => readStanding(peer, vips).isUnproven);
  if (!isSplit(view, situation)) return false;
  const highest = Math.max(...group.members.flatMap(({ speakers }) => speakers.map(({ priority }) => priority)));
  const priorities = reports.flatMap((report) => (hearsMaster(view, report) && report.lastAdvert?.priority) || []);
  return priorities.some((priority) => priority <= highest / QUIET_PRIORITY_DIVISOR);
}
