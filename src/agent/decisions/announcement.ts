/** Decides whether this director announces the VIPs of one announcement by BGP. */

import type { AnnouncementConfig } from '../../model/config/schema/bgp.ts';
import { ALL_FAILING, findLowerStep, type Rank } from '../../model/rank.ts';
import { listExportedVips } from '../../model/status/announcements.ts';
import type { BgpState } from '../../model/status/bgp-state.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { CONTACT_TIMEOUT_MS, hasAny, isSilent, type Peer } from '../peer-sync/peer-state.ts';
import type { TrackerReport } from '../vrrp/protocol/supervisor-messages.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from '../vrrp/protocol/timer-intervals.ts';
import type { TrackerState } from '../vrrp/protocol/tracked-state.ts';
import type { Standing } from '../wire/standings.ts';
import { type AgentView, hasSilentPeer, listHeardPeers } from './agent-view.ts';
import { findObstacle, listObstacles, listSubjects, listTrackerObstacles } from './obstacles.ts';
import {
  type Candidate,
  FALLBACKS,
  findShortfall,
  isUnwell,
  mustAbstain,
  rankObstacles,
  readRank,
  type Shortfall,
  toStanding,
} from './ranks.ts';

/** The longest wait for the sync daemon and for equal drains. Both have their own alarms. */
const CATCH_UP_MS = 30_000;

/** What the announcer has read about one announcement, in addition to the view. */
export interface RoutingFacts extends Pick<BgpState, 'sessions' | 'problem'> {
  /** The announcer's configuration. It gets a new one only after IPVS has accepted it. */
  readonly stored: StoredConfig;
  readonly config: AnnouncementConfig;
  readonly services: readonly string[];
  /** Whether the kernel has a lease, also one from before a restart of the agent. */
  readonly hasLease: boolean;
  /** How long a link to a router has been up, or null if all are down. */
  readonly linkUpMs: number | null;
  readonly files: Readonly<Record<string, TrackerState>>;
  readonly trackers: readonly TrackerReport[];
  /** The description of an operator's withdrawal. */
  readonly withdrawal: string | undefined;
}

export interface AnnouncementDecision {
  /** `waiting` keeps a last-resort route, and `withdrawn` removes it. */
  readonly state: 'announced' | 'waiting' | 'withdrawn';
  readonly reason: string | null;
  /** Whether no peer should rely on this director. */
  readonly isDegraded: boolean;
  readonly rank: Rank;
  readonly standing: Standing;
  readonly shortfall: Shortfall | undefined;
  /** When the agent got the announcement, or the director was last cut off. */
  readonly presentSinceMs: number;
}

interface Situation extends RoutingFacts, Candidate {
  readonly view: AgentView;
  readonly shortfall: Shortfall | undefined;
  /** Whether neither a router nor a peer can be reached, so that this director misses new connections and drains. */
  readonly isCutOff: boolean;
  readonly presentMs: number;
}

export function decideAnnouncement(
  view: AgentView,
  facts: RoutingFacts,
  before?: AnnouncementDecision,
): AnnouncementDecision {
  const { nowMs, peers } = view;
  const inContact = listHeardPeers(view);
  const reachesRouter = facts.linkUpMs !== null && (facts.sessions?.some((one) => one.isEstablished) ?? true);
  const isCutOff = peers.all.length > 0 && inContact.length === 0 && !reachesRouter;
  const presentSinceMs = isCutOff ? nowMs : (before?.presentSinceMs ?? nowMs);
  const { vips, directors } = facts.config;
  const obstacles = [...listObstacles(view, facts.services), ...listTrackerObstacles(view, facts.trackers)];
  const candidate = { ...facts, vips, obstacles, rank: rankObstacles(obstacles) };
  const partners = inContact.filter(({ director }) => directors.includes(director));
  const shortfall = findShortfall(view, candidate, partners, before?.shortfall);
  const situation = { ...candidate, view, shortfall, isCutOff, presentMs: nowMs - presentSinceMs };
  const [objection, wait] = [findWithdrawalReason(situation), findWaitReason(situation)];
  const state = objection ? 'withdrawn' : wait ? 'waiting' : 'announced';
  return { state, reason: objection ?? wait ?? null, ...rateForPeers(situation), shortfall, presentSinceMs };
}

function findWithdrawalReason(situation: Situation): string | undefined {
  const { config, withdrawal, files, obstacles } = situation;
  if (withdrawal !== undefined) return withdrawal;
  const removed = findObstacle(obstacles, 'removed');
  if (removed) return `the configuration of ${removed.subject} no longer has this director`;
  const existingFile = config.track.files.find((path) => files[path] === 'down');
  if (existingFile !== undefined) return `the tracked file ${existingFile} exists`;
  const peer = findSuccessor(situation);
  if (peer && findObstacle(obstacles, 'table-failed'))
    return `the IPVS table has errors here, but not on ${peer.director}`;
  const tracker = findObstacle(obstacles, 'tracker-down')?.subject;
  const fault = tracker ? `the tracked ${tracker} is down` : findObstacle(obstacles, 'host-fault')?.subject;
  const mayLeave = peer !== undefined || config.onQuorumLoss === 'withdraw';
  if (fault !== undefined && mayLeave) return fault;
  // Standbys are a service's own plan for a failure, so only a peer that does not need them is a reason to withdraw.
  const service = findObstacle(obstacles, 'no-quorum', 'fail-open', ...(peer ? FALLBACKS : []))?.subject;
  if (service === undefined) return undefined;
  if (peer && readRank(situation.view, peer, config.vips).failing === 0)
    return `the checks of service ${service} fail here, but pass on ${peer.director}`;
  return mayLeave ? `service ${service} has too few healthy realservers` : undefined;
}

/**
 * Returns a peer to which this director leaves the VIPs because of its own fault. It must announce them, so that a
 * fault of all directors never withdraws the whole site. A director that has no route yet need not be certain.
 */
function findSuccessor(situation: Situation): Peer | undefined {
  const { view, config, vips, shortfall, hasLease } = situation;
  const isBetter = (peer: Peer) => findShortfall(view, situation, [peer]) !== undefined;
  if (hasLease) return shortfall?.isCertain ? listAnnouncingPeers(view, config).find(isBetter) : undefined;
  // The lease of a peer outlasts a restart of its agent.
  return view.peers.all
    .filter((peer) => !isSilent(peer, 0, view.nowMs) && hasAny(peer.lastMessage?.announcedVips, vips))
    .find((peer) => mustAbstain(situation, readRank(view, peer, vips)));
}

function findWaitReason(situation: Situation): string | undefined {
  if (findObstacle(situation.obstacles, 'stalled')) return 'the health checks make no progress';
  if (situation.isCutOff) return 'no router and no other director can be reached';
  return situation.hasLease ? undefined : (findOwnWaitReason(situation) ?? findPeerWaitReason(situation));
}

function findOwnWaitReason({ view, config, obstacles, linkUpMs, files, presentMs }: Situation): string | undefined {
  if (findObstacle(obstacles, 'table-incomplete', 'table-errors', 'blocks-pending'))
    return 'the IPVS table or the rules for blocked clients are not complete';
  if (linkUpMs === null) return 'the link to the router is down';
  if (linkUpMs < config.startAfter.linkUpMs) return 'the link to the router has just come up';
  if (config.track.files.some((path) => files[path] === 'unknown')) return 'a tracked file has not been checked';
  const unknown = findObstacle(obstacles, 'tracker-unknown');
  if (unknown) return `the tracked ${unknown.subject} has no result yet`;
  if (!config.startAfter.verdicts) return undefined;
  // After a restart, fail-open makes dead realservers look up until their probes have failed again.
  const windows = listSubjects(obstacles, 'unconfirmed').map((service) => view.checks.getRating(service).windowMs);
  const isNew = findObstacle(obstacles, 'no-results') !== undefined;
  const limitMs = FIRST_RESULTS_TIMEOUT_MS + (isNew ? 0 : 2 * Math.max(0, ...windows));
  return (isNew || windows.length > 0) && presentMs < limitMs ? 'a health check has no result yet' : undefined;
}

/**
 * A new route moves flows to this director, so it must first know what the announcing peers know. Their connections are
 * not worth waiting for if they cannot serve them.
 */
function findPeerWaitReason({ view, stored, config, obstacles, rank, presentMs }: Situation): string | undefined {
  if (hasSilentPeer(view) && presentMs < CONTACT_TIMEOUT_MS) return 'another director has not been heard yet';
  const peers = listAnnouncingPeers(view, config);
  const different = peers.find((peer) => view.peers.withOtherLists.includes(peer));
  const isBroken = (peer: Peer) =>
    peer.lastMessage?.degradedVips != null && findLowerStep(readRank(view, peer, config.vips), rank) === 'failing';
  const serving = peers.filter((peer) => !isBroken(peer));
  const newer = serving.find(
    ({ lastMessage: last }) => last && last.generation > stored.generation && last.hash !== stored.hash,
  );
  if (newer !== undefined) return `${newer.director} has a newer configuration; run lvsctl apply`;
  if (presentMs < CATCH_UP_MS && different !== undefined)
    return `the drains differ from those of ${different.director}`;
  if (serving.length === 0) return undefined;
  if (presentMs < CATCH_UP_MS && findObstacle(obstacles, 'no-sync-daemon')) return 'connection sync has not started';
  return findObstacle(obstacles, 'resyncing') ? 'the resync is still copying connections' : undefined;
}

/** A director whose routes reach no router cannot take the traffic of a peer either. */
function rateForPeers(situation: Situation): Pick<AnnouncementDecision, 'isDegraded' | 'rank' | 'standing'> {
  const { config, sessions, problem, obstacles, rank, hasLease } = situation;
  const own = toStanding(situation);
  const isExported = sessions === null || config.vips.every((vip) => listExportedVips(sessions).has(vip));
  const isDegraded = problem !== null || !isExported || isUnwell(obstacles);
  const hasNoSession = sessions?.every(({ isEstablished }) => !isEstablished) ?? false;
  const isUnready = own.isUnready || problem !== null || (hasLease && !isExported);
  return { isDegraded, rank, standing: { ...own, isUnready, ...(hasNoSession && { failing: ALL_FAILING }) } };
}

export function listAnnouncingPeers(view: AgentView, { vips }: AnnouncementConfig): Peer[] {
  return listHeardPeers(view).filter((peer) => hasAny(peer.lastMessage?.announcedVips, vips));
}
