/**
 * Ranks this director and its peers for a group of VIPs (model/rank.ts), and holds the two rules that VRRP and
 * BGP share: when to leave the VIPs to a peer, and when not to claim them. A failure that all directors see moves nothing.
 */

import { memoize } from '../../model/memoize.ts';
import { ALL_FAILING, BEST_RANK, findLowerStep, type Rank } from '../../model/rank.ts';
import { hasAny, hasConfig, type Peer } from '../peer-sync/peer-state.ts';
import { GOOD_STANDING, type Standing } from '../wire/standings.ts';
import type { AgentView } from './agent-view.ts';
import { findObstacle, listSubjects, type Obstacle } from './obstacles.ts';

/** The time for a peer to report a change in the health of a realserver. */
const REPORT_DELAY_MS = 3_000;
/** A change of a tracker is sent at once. This allows for one lost message, and for a process scan. */
const TRACKER_REPORT_DELAY_MS = 1_500;

export const FALLBACKS = ['fail-open', 'on-standbys'] as const;

/** This director, as a candidate for a group of VIPs. */
export interface Candidate {
  readonly vips: readonly string[];
  readonly services: readonly string[];
  readonly obstacles: readonly Obstacle[];
  readonly rank: Rank;
}

/** What a director does about a group of VIPs. The reason continues a sentence that begins with its name. */
export interface Verdict {
  readonly action: 'claim' | 'stay' | 'yield' | 'abstain';
  readonly reason: string;
}

/** Why a peer should serve instead of this director. */
export interface Shortfall {
  readonly peer: string;
  readonly cause: string;
  /** Completes "waits for …". */
  readonly remedy: string;
  readonly sinceMs: number;
  /** Set once the peer would have reported the same failure if it had it. */
  readonly isCertain: boolean;
}

/** All trackers together count once, so that the VIPs stay if every director has one that is down. */
export function rankObstacles(obstacles: readonly Obstacle[]): Rank {
  const failing = listSubjects(obstacles, 'no-quorum').length + Number(isSick(obstacles));
  return {
    ...BEST_RANK,
    failing: findObstacle(obstacles, 'table-errors') ? ALL_FAILING : failing,
    empty: listSubjects(obstacles, 'no-realservers').length,
    fallbacks: listSubjects(obstacles, ...FALLBACKS).length,
  };
}

export function toStanding({ vips: [vip = ''], obstacles, rank: { failing, empty } }: Candidate): Standing {
  const doubt = findObstacle(obstacles, 'table-errors', 'inactive', 'unconfirmed', 'removed', 'tracker-unknown');
  return { ...GOOD_STANDING, vip, failing, empty, isUnready: doubt !== undefined };
}

export function isSick(obstacles: readonly Obstacle[]): boolean {
  return findObstacle(obstacles, 'tracker-down') !== undefined;
}

export function isUnwell(obstacles: readonly Obstacle[]): boolean {
  return findObstacle(obstacles, 'table-errors', 'degraded', 'tracker-down') !== undefined;
}

const indexStandings = memoize((all: readonly Standing[]) => new Map(all.map((own) => [own.vip, own])));

/** A release before 0.19.0 says only whether it is degraded. A message from a wrong clock says nothing. */
export function readStanding({ lastMessage }: Peer, vips: readonly string[]): Standing {
  const { standings, degradedVips = null } = lastMessage ?? {};
  if (standings !== undefined && degradedVips !== null)
    return vips.flatMap((vip) => indexStandings(standings).get(vip) ?? [])[0] ?? GOOD_STANDING;
  const isWell = degradedVips !== null && !hasAny(degradedVips, vips);
  return isWell ? GOOD_STANDING : { ...GOOD_STANDING, failing: ALL_FAILING, isUnready: true };
}

/** With another configuration, a peer that needs no fallback may only have other checks. */
export function readRank({ stored }: AgentView, peer: Peer, vips: readonly string[]): Rank & Standing {
  const isDegraded = stored === null || !hasConfig(peer, stored) || hasAny(peer.lastMessage?.degradedVips, vips);
  return { ...BEST_RANK, ...readStanding(peer, vips), isDegraded };
}

/** Whether this director must not claim VIPs that a peer serves: it ranks lower, or no client would get an answer. */
export function mustAbstain({ services, obstacles, rank }: Candidate, holder: Rank): boolean {
  const servesNothing = isSick(obstacles) || (services.length > 0 && rank.failing >= services.length);
  return findLowerStep(rank, holder) !== undefined || (servesNothing && holder.failing < ALL_FAILING);
}

/**
 * Finds a peer that should take over. Empty services and missing clients decide only between directors that both claim
 * the VIPs, because they also differ after a failure that all directors see.
 * @param peers - those that are in contact and could serve the VIPs
 * @param ignoresRest - whether a peer counts that rests after an automatic failover
 */
export function findShortfall(
  view: AgentView,
  { vips, obstacles, rank }: Candidate,
  peers: readonly Peer[],
  before?: Shortfall,
  ignoresRest = false,
): Shortfall | undefined {
  const peer = (rank.failing + rank.fallbacks === 0 ? [] : peers).find((candidate) => {
    const other = readRank(view, candidate, vips);
    // A release before 0.19.0 does not take over with another configuration.
    const isOutdated = candidate.lastMessage?.standings === undefined && other.isDegraded;
    const isBarred = isOutdated || (other.isUnready && !(other.isResting && ignoresRest));
    const step = findLowerStep(rank, { ...other, isBarred });
    return step === 'failing' || step === 'fallback';
  })?.director;
  if (peer === undefined) return undefined;
  const sinceMs = before?.sinceMs ?? view.nowMs;
  const isCertain = before?.isCertain || hasLasted(view, obstacles, view.nowMs - sinceMs);
  return { peer, ...describeShortfall(obstacles, peer), sinceMs, isCertain };
}

/** A difference counts when the peer has had the time to notice and report the same failure. */
function hasLasted({ checks }: AgentView, obstacles: readonly Obstacle[], forMs: number): boolean {
  if (findObstacle(obstacles, 'table-failed')) return true;
  const ratings = listSubjects(obstacles, 'no-quorum', ...FALLBACKS).map(checks.getRating);
  const down = obstacles.filter(({ kind }) => kind === 'tracker-down');
  // A peer can miss a short failure altogether.
  if (down.length === 0 && ratings.every(({ quorum }) => quorum === 'returning')) return false;
  return (
    ratings.every(({ windowMs }) => forMs >= windowMs + REPORT_DELAY_MS) &&
    down.every(({ lagMs = 0 }) => forMs >= lagMs + TRACKER_REPORT_DELAY_MS)
  );
}

function describeShortfall(obstacles: readonly Obstacle[], peer: string): Pick<Shortfall, 'cause' | 'remedy'> {
  const describe = (what: string, fails: string) => ({
    cause: `${what} ${fails} here, but not on ${peer}`,
    remedy: `${what} to recover here`,
  });
  if (findObstacle(obstacles, 'table-errors')) return describe('the IPVS table', 'has errors');
  const fault = findObstacle(obstacles, 'host-fault')?.subject;
  if (fault !== undefined) return { cause: fault, remedy: 'a repair of this host' };
  if (isSick(obstacles)) return describe(listSubjects(obstacles, 'tracker-down').join(' and '), 'failed');
  const services = listSubjects(obstacles, 'no-quorum', ...FALLBACKS);
  return describe(`the checks of service ${services.join(' and ')}`, 'fail');
}
