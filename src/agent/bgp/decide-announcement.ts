/** Decides whether this director announces the VIPs of one announcement. Does no I/O. */
import type { AnnouncementConfig } from '../../model/config/bgp-schema.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from '../vrrp/protocol/timer-intervals.ts';

/** The peers send a message every second, so after this time a silent one counts as absent. */
const HEAR_PEERS_MS = 3_000;
/** The longest wait for the sync daemon and for equal drains. Both have their own alarms. */
const CATCH_UP_MS = 30_000;

/** A peer that is in contact and announces the same VIPs. */
export interface AnnouncingPeer {
  readonly director: string;
  /** Whether it has the same configuration as this director, and no degraded service on these VIPs. */
  readonly isHealthy: boolean;
  readonly hasNewerConfig: boolean;
  readonly hasOtherDrains: boolean;
}

export interface Situation {
  /** Whether the kernel has a lease, also one from before a restart of the agent. */
  readonly hasLease: boolean;
  /** The time since the agent started or got its first announcement, or since the director was last cut off. */
  readonly presentMs: number;
  /** How long a link to a router has been up, or null if all are down. */
  readonly linkUpMs: number | null;
  /** Whether neither a router nor a peer can be reached, so that this director misses new connections and drains. */
  readonly isCutOff: boolean;
  readonly isStalled: boolean;
  /** The description of an operator's withdrawal. */
  readonly withdrawal: string | undefined;
  readonly removedBy: string | undefined;
  readonly existingFile: string | undefined;
  readonly hasUncheckedFile: boolean;
  readonly isProgrammed: boolean;
  readonly hasFirstResults: boolean;
  /** A service that has lost its quorum or is in fail-open. */
  readonly failingService: string | undefined;
  readonly hasLastingTableErrors: boolean;
  readonly hasUnheardPeer: boolean;
  readonly peers: readonly AnnouncingPeer[];
  readonly awaitsSyncDaemon: boolean;
  readonly isResyncing: boolean;
}

/** `waiting` keeps a last-resort route, and `withdrawn` removes it. */
export type Decision =
  | { readonly state: 'announced'; readonly reason: null }
  | { readonly state: 'waiting' | 'withdrawn'; readonly reason: string };

export function decideAnnouncement(config: AnnouncementConfig, situation: Situation): Decision {
  const objection = findWithdrawalReason(config, situation);
  if (objection !== undefined) return { state: 'withdrawn', reason: objection };
  if (situation.isStalled) return { state: 'waiting', reason: 'the health checks make no progress' };
  if (situation.isCutOff) return { state: 'waiting', reason: 'no router and no other director can be reached' };
  const obstacle = situation.hasLease ? undefined : (findOwnObstacle(config, situation) ?? findPeerObstacle(situation));
  return obstacle === undefined ? { state: 'announced', reason: null } : { state: 'waiting', reason: obstacle };
}

/** A fault counts only while a peer is healthy, so that a fault of all directors never withdraws the whole site. */
function findWithdrawalReason({ onQuorumLoss }: AnnouncementConfig, situation: Situation): string | undefined {
  const { withdrawal, removedBy, existingFile, failingService, hasLastingTableErrors, peers } = situation;
  if (withdrawal !== undefined) return withdrawal;
  if (removedBy !== undefined) return `the configuration of ${removedBy} no longer has this director`;
  if (existingFile !== undefined) return `the tracked file ${existingFile} exists`;
  const healthy = peers.find(({ isHealthy }) => isHealthy)?.director;
  if (healthy !== undefined && hasLastingTableErrors) return `the IPVS table has errors here, but not on ${healthy}`;
  if (failingService === undefined) return undefined;
  if (healthy !== undefined) return `the checks of service ${failingService} fail here, but pass on ${healthy}`;
  return onQuorumLoss === 'withdraw' ? `service ${failingService} has too few healthy realservers` : undefined;
}

function findOwnObstacle({ startAfter }: AnnouncementConfig, situation: Situation): string | undefined {
  const { isProgrammed, linkUpMs, hasUncheckedFile, hasFirstResults, presentMs } = situation;
  if (!isProgrammed) return 'the IPVS table or the rules for blocked clients are not complete';
  if (linkUpMs === null) return 'the link to the router is down';
  if (linkUpMs < startAfter.linkUpMs) return 'the link to the router has just come up';
  if (hasUncheckedFile) return 'a tracked file has not been checked';
  const awaitsResults = startAfter.verdicts && !hasFirstResults && presentMs < FIRST_RESULTS_TIMEOUT_MS;
  return awaitsResults ? 'a health check has no result yet' : undefined;
}

/** A new route moves flows to this director, so it must first know what the announcing peers know. */
function findPeerObstacle(situation: Situation): string | undefined {
  const { peers, presentMs, hasUnheardPeer, awaitsSyncDaemon, isResyncing } = situation;
  if (hasUnheardPeer && presentMs < HEAR_PEERS_MS) return 'another director has not been heard yet';
  if (peers.length === 0) return undefined;
  const newer = peers.find(({ hasNewerConfig }) => hasNewerConfig);
  if (newer !== undefined) return `${newer.director} has a newer configuration; run lvsctl apply`;
  const different = peers.find(({ hasOtherDrains }) => hasOtherDrains);
  if (presentMs < CATCH_UP_MS && different !== undefined)
    return `the drains differ from those of ${different.director}`;
  if (presentMs < CATCH_UP_MS && awaitsSyncDaemon) return 'connection sync has not started';
  return isResyncing ? 'the resync is still copying connections' : undefined;
}
