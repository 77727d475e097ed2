/** Collects from the other components what the decision about an announcement needs. */

import { getFamily } from '../../model/address.ts';
import { listBgpSessions } from '../../model/config/bgp.ts';
import type { AnnouncementConfig } from '../../model/config/bgp-schema.ts';
import { isSyncActive } from '../../model/config/connection-sync.ts';
import { memoize } from '../../model/memoize.ts';
import type { SessionState } from '../../model/status/bgp-state.ts';
import type { Reachability } from '../checks/health/realserver-reachability.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { findRemovingPeer } from '../peer-sync/outdated-config-hold.ts';
import { isInContact, type Peer } from '../peer-sync/peer-state.ts';
import type { TrackerState } from '../vrrp/protocol/tracked-state.ts';
import type { AnnouncingPeer, Situation } from './decide-announcement.ts';
import type { KernelView } from './lease-table.ts';
import { describeWithdrawal, type Withdrawal } from './withdrawal-store.ts';

/** A configuration that the kernel rejects is rolled back within this time. */
const TABLE_FAILURE_MS = 10_000;
/** Health checks or the IPVS table that make no progress for this long are stuck. It equals the unit's watchdog. */
const STALL_MS = 30_000;

/** The state of the other components. */
export interface AgentObservation {
  /** How long the health checks are overdue, or the last reconciliation is past. */
  readonly delayMs: number;
  /** Whether the IPVS table and the firewall rules belong to the configuration that the announcer has. */
  readonly isConfigured: boolean;
  readonly hasTableErrors: boolean;
  readonly hasFirstResults: boolean;
  readonly reachability: ReadonlyMap<string, Reachability>;
  readonly hasLostQuorum: (service: string) => boolean;
  readonly peers: readonly Peer[];
  readonly hasOtherDrains: (peer: Peer) => boolean;
  readonly hearsSync: boolean;
  readonly isResyncing: boolean;
}

export interface Observation extends AgentObservation {
  readonly nowMs: number;
  readonly stored: StoredConfig;
  readonly kernel: KernelView;
  readonly files: Readonly<Record<string, TrackerState>>;
  readonly sessions: readonly SessionState[] | null;
  readonly withdrawal: Withdrawal | undefined;
}

export class SituationReader {
  readonly #linkUpSinceMs = new Map<string, number>();
  readonly #presentSinceMs = new Map<string, number>();
  #tableErrorsSinceMs: number | undefined;

  /** @param services - the names of the services on the announcement's VIPs */
  read(config: AnnouncementConfig, services: readonly string[], observation: Observation): Situation {
    const { nowMs, stored, kernel, files, hasTableErrors, reachability } = observation;
    const inContact = observation.peers.filter((peer) => isInContact(peer, nowMs));
    const linkUpMs = this.#readLinks(config, observation);
    const reachesRouter = linkUpMs !== null && (observation.sessions?.some((one) => one.isEstablished) ?? true);
    const isCutOff = observation.peers.length > 0 && inContact.length === 0 && !reachesRouter;
    const presentSinceMs = isCutOff ? nowMs : (this.#presentSinceMs.get(config.name) ?? nowMs);
    this.#presentSinceMs.set(config.name, presentSinceMs);
    this.#tableErrorsSinceMs = hasTableErrors ? (this.#tableErrorsSinceMs ?? nowMs) : undefined;
    return {
      hasLease: config.vips.some((vip) => kernel.leases.has(vip)),
      presentMs: nowMs - presentSinceMs,
      linkUpMs,
      isCutOff,
      isStalled: observation.delayMs >= STALL_MS,
      withdrawal: observation.withdrawal && describeWithdrawal(observation.withdrawal),
      removedBy: findRemovingPeer(stored.generation, observation.peers)?.director,
      existingFile: config.track.files.find((path) => files[path] === 'down'),
      hasUncheckedFile: config.track.files.some((path) => files[path] === 'unknown'),
      isProgrammed: observation.isConfigured && !hasTableErrors,
      hasFirstResults: observation.hasFirstResults,
      failingService: services.find((name) => observation.hasLostQuorum(name) || reachability.get(name) === 'failing'),
      hasLastingTableErrors: nowMs - (this.#tableErrorsSinceMs ?? nowMs) >= TABLE_FAILURE_MS,
      hasUnheardPeer: inContact.length < observation.peers.length,
      peers: inContact.flatMap((peer) => describePeer(peer, config, observation) ?? []),
      awaitsSyncDaemon: services.length > 0 && isSyncActive(stored.config) && !observation.hearsSync,
      isResyncing: observation.isResyncing,
    };
  }

  #readLinks(config: AnnouncementConfig, { nowMs, stored, kernel }: Observation): number | null {
    const times = listRouterLinks(config, stored).flatMap((name) => {
      if (!kernel.links.some((link) => link.name === name && link.running)) {
        this.#linkUpSinceMs.delete(name);
        return [];
      }
      const sinceMs = this.#linkUpSinceMs.get(name) ?? nowMs;
      this.#linkUpSinceMs.set(name, sinceMs);
      return [nowMs - sinceMs];
    });
    return times.length === 0 ? null : Math.max(...times);
  }
}

/** The sessions of an external daemon are unknown, so each interface with a `dip` counts. */
function listRouterLinks({ vips }: AnnouncementConfig, { config, self }: StoredConfig): string[] {
  const families = new Set(vips.map(getFamily));
  const sessions = listBgpSessions(config, self).filter(({ peer }) => families.has(getFamily(peer.address)));
  const dips = config.directors.find(({ name }) => name === self)?.dips ?? [];
  return (sessions.length > 0 ? sessions.map(({ source }) => source) : dips).map((dip) => dip.interface);
}

/** Counts the peers that announce the VIPs to a router, and have no degraded service on them. */
export function countHealthyPeers(config: AnnouncementConfig, observation: PeerObservation): number {
  const inContact = observation.peers.filter((peer) => isInContact(peer, observation.nowMs));
  return inContact.filter((peer) => describePeer(peer, config, observation)?.isHealthy).length;
}

type PeerObservation = Pick<Observation, 'nowMs' | 'stored' | 'peers' | 'hasOtherDrains'>;

const toSet = memoize((vips: readonly string[]) => new Set(vips));

function describePeer(
  peer: Peer,
  { vips }: AnnouncementConfig,
  observation: PeerObservation,
): AnnouncingPeer | undefined {
  const { director, lastMessage } = peer;
  const { generation, hash } = observation.stored;
  const isListed = (list: readonly string[]): boolean => vips.some((vip) => toSet(list).has(vip));
  if (lastMessage?.announcedVips === undefined || !isListed(lastMessage.announcedVips)) return undefined;
  return {
    director,
    isHealthy: lastMessage.hash === hash && lastMessage.degradedVips !== null && !isListed(lastMessage.degradedVips),
    hasNewerConfig: lastMessage.generation > generation && lastMessage.hash !== hash,
    hasOtherDrains: observation.hasOtherDrains(peer),
  };
}
