/**
 * Compares how well the directors can serve a group of VIPs. A failure counts against a director only if a peer does
 * not have it, so a failure that all directors see moves nothing.
 */
import { memoize } from '../../model/memoize.ts';
import { hasConfig, type Peer } from '../peer-sync/peer-state.ts';
import { ALL_FAILING, GOOD_STANDING, type Standing } from '../wire/standings.ts';
import type { AgentView } from './agent-view.ts';
import { findObstacle, listSubjects, type Obstacle } from './obstacles.ts';

/** The time for a peer to report a change in the health of a realserver. */
const REPORT_DELAY_MS = 3_000;
/** A change of a tracker is sent at once. This allows for one lost message, and for a process scan. */
const TRACKER_REPORT_DELAY_MS = 1_500;

/** A director that needs one of these leaves the VIPs to a peer whose checks pass. */
export const FALLBACKS = ['fail-open', 'on-standbys'] as const;

/** Why a peer should serve instead of this director. */
export interface Shortfall {
  readonly peer: string;
  /** The services whose checks fail here, and the trackers that are down. Both are empty if the table is rejected. */
  readonly services: readonly string[];
  readonly trackers: readonly string[];
  readonly sinceMs: number;
  /** Set once the peer would have reported the same failure if it had it. */
  readonly isCertain: boolean;
}

export function rateObstacles(vip: string, obstacles: readonly Obstacle[]): Standing {
  const hasErrors = findObstacle(obstacles, 'table-errors') !== undefined;
  return {
    ...GOOD_STANDING,
    vip,
    failing: hasErrors ? ALL_FAILING : countFailures(obstacles),
    empty: listSubjects(obstacles, 'no-realservers').length,
    isUnready:
      hasErrors || findObstacle(obstacles, 'inactive', 'unconfirmed', 'removed', 'tracker-unknown') !== undefined,
  };
}

/** All trackers together count once, so that the VIPs stay if every director has one that is down. */
function countFailures(obstacles: readonly Obstacle[]): number {
  return listSubjects(obstacles, 'no-quorum').length + Number(isSick(obstacles));
}

export function isSick(obstacles: readonly Obstacle[]): boolean {
  return findObstacle(obstacles, 'tracker-down') !== undefined;
}

/** Whether no client gets an answer: the director's own program is down, or every service has lost its quorum. */
export function servesNothing(services: readonly string[], obstacles: readonly Obstacle[]): boolean {
  return isSick(obstacles) || (services.length > 0 && rateObstacles('', obstacles).failing >= services.length);
}

const indexStandings = memoize((all: readonly Standing[]) => new Map(all.map((own) => [own.vip, own])));
const toSet = memoize((vips: readonly string[]) => new Set(vips));

export function hasAny(listed: readonly string[] | null | undefined, vips: readonly string[]): boolean {
  return listed != null && vips.some((vip) => toSet(listed).has(vip));
}

/** A release before 0.19.0 says only whether it is degraded. A message from a wrong clock says nothing. */
export function readStanding({ lastMessage }: Peer, vips: readonly string[]): Standing {
  const { standings, degradedVips = null } = lastMessage ?? {};
  if (standings !== undefined && degradedVips !== null)
    return vips.flatMap((vip) => indexStandings(standings).get(vip) ?? [])[0] ?? GOOD_STANDING;
  const isWell = degradedVips !== null && !hasAny(degradedVips, vips);
  return isWell ? GOOD_STANDING : { ...GOOD_STANDING, failing: ALL_FAILING, isUnready: true };
}

/** Of two directors with the same failures, the one that keeps realservers in fail-open may still serve clients. */
export function isWorse(one: Standing, other: Standing): boolean {
  return one.failing > other.failing || (one.failing === other.failing && one.empty > other.empty);
}

/**
 * @param peers - those that are in contact and could serve the VIPs
 * @param before - the result of the last call
 */
export function findShortfall(
  view: AgentView,
  vips: readonly string[],
  obstacles: readonly Obstacle[],
  peers: readonly Peer[],
  before?: Shortfall,
): Shortfall | undefined {
  const peer = peers.find((candidate) => isBetter(view, vips, obstacles, candidate))?.director;
  if (peer === undefined) return undefined;
  const sinceMs = before?.sinceMs ?? view.nowMs;
  if (findObstacle(obstacles, 'table-failed')) return { peer, services: [], trackers: [], sinceMs, isCertain: true };
  const services = listSubjects(obstacles, 'no-quorum', ...FALLBACKS);
  const ratings = services.map(view.checks.getRating);
  const down = obstacles.filter(({ kind }) => kind === 'tracker-down');
  const hasLasted =
    ratings.every(({ windowMs }) => view.nowMs - sinceMs >= windowMs + REPORT_DELAY_MS) &&
    down.every(({ lagMs = 0 }) => view.nowMs - sinceMs >= lagMs + TRACKER_REPORT_DELAY_MS);
  // A peer can miss a short failure altogether.
  const isEnding = down.length === 0 && ratings.every(({ quorum }) => quorum === 'returning');
  const trackers = listSubjects(down, 'tracker-down');
  return { peer, services, trackers, sinceMs, isCertain: before?.isCertain || (hasLasted && !isEnding) };
}

export function isBetter(
  { stored }: AgentView,
  vips: readonly string[],
  obstacles: readonly Obstacle[],
  peer: Peer,
): boolean {
  const [standing, hasSameConfig] = [readStanding(peer, vips), stored !== null && hasConfig(peer, stored)];
  // The rest of a peer must not keep the VIPs on a director whose program is down.
  const isUnready = standing.isUnready && !(standing.isResting && isSick(obstacles));
  // An older release does not take over with another configuration.
  if (isUnready || (!hasSameConfig && peer.lastMessage?.standings === undefined)) return false;
  if (findObstacle(obstacles, 'table-failed') || countFailures(obstacles) > standing.failing) return true;
  return (
    hasSameConfig &&
    findObstacle(obstacles, ...FALLBACKS) !== undefined &&
    !hasAny(peer.lastMessage?.degradedVips, vips)
  );
}
