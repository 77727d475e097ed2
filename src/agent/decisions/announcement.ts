/** Decides whether this director announces the VIPs of one announcement by BGP. */

import type { AnnouncementConfig } from '../../model/config/bgp-schema.ts';
import { memoize } from '../../model/memoize.ts';
import { listExportedVips } from '../../model/status/announcements.ts';
import type { BgpState } from '../../model/status/bgp-state.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { CONTACT_TIMEOUT_MS, isInContact } from '../peer-sync/peer-state.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from '../vrrp/protocol/timer-intervals.ts';
import type { TrackerState } from '../vrrp/protocol/tracked-state.ts';
import type { AgentView } from './agent-view.ts';
import { findObstacle, listObstacles, type Obstacle } from './obstacles.ts';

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
  /** The description of an operator's withdrawal. */
  readonly withdrawal: string | undefined;
}

export interface AnnouncementDecision {
  /** `waiting` keeps a last-resort route, and `withdrawn` removes it. */
  readonly state: 'announced' | 'waiting' | 'withdrawn';
  readonly reason: string | null;
  /** Whether no peer should rely on this director. */
  readonly isDegraded: boolean;
  /** When the agent got the announcement, or the director was last cut off. */
  readonly presentSinceMs: number;
}

interface Situation extends RoutingFacts {
  readonly obstacles: readonly Obstacle[];
  readonly peers: readonly AnnouncingPeer[];
  readonly hasUnheardPeer: boolean;
  /** Whether neither a router nor a peer can be reached, so that this director misses new connections and drains. */
  readonly isCutOff: boolean;
  readonly presentMs: number;
}

/** A peer that is in contact and announces the same VIPs. */
interface AnnouncingPeer {
  readonly director: string;
  /** Whether it has the same configuration as this director, and no degraded service on these VIPs. */
  readonly isHealthy: boolean;
  readonly hasNewerConfig: boolean;
  readonly hasOtherDrains: boolean;
}

export function decideAnnouncement(
  view: AgentView,
  facts: RoutingFacts,
  before?: AnnouncementDecision,
): AnnouncementDecision {
  const { nowMs, peers } = view;
  const inContact = peers.all.filter((peer) => isInContact(peer, nowMs)).length;
  const reachesRouter = facts.linkUpMs !== null && (facts.sessions?.some((one) => one.isEstablished) ?? true);
  const isCutOff = peers.all.length > 0 && inContact === 0 && !reachesRouter;
  const presentSinceMs = isCutOff ? nowMs : (before?.presentSinceMs ?? nowMs);
  const situation = {
    ...facts,
    obstacles: listObstacles(view, facts),
    peers: listAnnouncingPeers(view, facts.stored, facts.config),
    hasUnheardPeer: inContact < peers.all.length,
    isCutOff,
    presentMs: nowMs - presentSinceMs,
  };
  const [objection, wait] = [findWithdrawalReason(situation), findWaitReason(situation)];
  const state = objection ? 'withdrawn' : wait ? 'waiting' : 'announced';
  return { state, reason: objection ?? wait ?? null, isDegraded: isDegraded(situation), presentSinceMs };
}

/** A fault counts only while a peer is healthy, so that a fault of all directors never withdraws the whole site. */
function findWithdrawalReason({ config, withdrawal, files, obstacles, peers }: Situation): string | undefined {
  if (withdrawal !== undefined) return withdrawal;
  const removed = findObstacle(obstacles, 'removed');
  if (removed) return `the configuration of ${removed.subject} no longer has this director`;
  const existingFile = config.track.files.find((path) => files[path] === 'down');
  if (existingFile !== undefined) return `the tracked file ${existingFile} exists`;
  const healthy = peers.find(({ isHealthy }) => isHealthy)?.director;
  if (healthy && findObstacle(obstacles, 'table-failed'))
    return `the IPVS table has errors here, but not on ${healthy}`;
  const service = findObstacle(obstacles, 'no-quorum', 'fail-open')?.subject;
  if (service === undefined) return undefined;
  if (healthy) return `the checks of service ${service} fail here, but pass on ${healthy}`;
  return config.onQuorumLoss === 'withdraw' ? `service ${service} has too few healthy realservers` : undefined;
}

function findWaitReason(situation: Situation): string | undefined {
  if (findObstacle(situation.obstacles, 'stalled')) return 'the health checks make no progress';
  if (situation.isCutOff) return 'no router and no other director can be reached';
  return situation.hasLease ? undefined : (findOwnWaitReason(situation) ?? findPeerWaitReason(situation));
}

function findOwnWaitReason({ config, obstacles, linkUpMs, files, presentMs }: Situation): string | undefined {
  if (findObstacle(obstacles, 'table-incomplete', 'table-errors', 'blocks-pending'))
    return 'the IPVS table or the rules for blocked clients are not complete';
  if (linkUpMs === null) return 'the link to the router is down';
  if (linkUpMs < config.startAfter.linkUpMs) return 'the link to the router has just come up';
  if (config.track.files.some((path) => files[path] === 'unknown')) return 'a tracked file has not been checked';
  const needsResults = config.startAfter.verdicts && presentMs < FIRST_RESULTS_TIMEOUT_MS;
  return needsResults && findObstacle(obstacles, 'no-results') ? 'a health check has no result yet' : undefined;
}

/** A new route moves flows to this director, so it must first know what the announcing peers know. */
function findPeerWaitReason({ obstacles, peers, presentMs, hasUnheardPeer }: Situation): string | undefined {
  if (hasUnheardPeer && presentMs < CONTACT_TIMEOUT_MS) return 'another director has not been heard yet';
  if (peers.length === 0) return undefined;
  const newer = peers.find(({ hasNewerConfig }) => hasNewerConfig);
  if (newer !== undefined) return `${newer.director} has a newer configuration; run lvsctl apply`;
  const different = peers.find(({ hasOtherDrains }) => hasOtherDrains);
  if (presentMs < CATCH_UP_MS && different !== undefined)
    return `the drains differ from those of ${different.director}`;
  if (presentMs < CATCH_UP_MS && findObstacle(obstacles, 'no-sync-daemon')) return 'connection sync has not started';
  return findObstacle(obstacles, 'resyncing') ? 'the resync is still copying connections' : undefined;
}

const toSet = memoize((vips: readonly string[]) => new Set(vips));

/** A director whose routes reach no router cannot take the traffic of a peer either. */
function isDegraded({ config, sessions, problem, obstacles }: Situation): boolean {
  const isExported = sessions === null || config.vips.every((vip) => listExportedVips(sessions).has(vip));
  return problem !== null || !isExported || findObstacle(obstacles, 'table-errors', 'degraded') !== undefined;
}

export function listAnnouncingPeers(
  { nowMs, peers }: AgentView,
  { generation, hash }: StoredConfig,
  { vips }: AnnouncementConfig,
): AnnouncingPeer[] {
  const isListed = (list: readonly string[]): boolean => vips.some((vip) => toSet(list).has(vip));
  return peers.all.flatMap((peer) => {
    const { director, lastMessage } = peer;
    if (!isInContact(peer, nowMs) || !lastMessage?.announcedVips || !isListed(lastMessage.announcedVips)) return [];
    return {
      director,
      isHealthy: lastMessage.hash === hash && lastMessage.degradedVips !== null && !isListed(lastMessage.degradedVips),
      hasNewerConfig: lastMessage.generation > generation && lastMessage.hash !== hash,
      hasOtherDrains: peers.withOtherLists.includes(peer),
    };
  });
}
