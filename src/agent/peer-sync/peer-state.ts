/** The state of each peer, and the rules for accepting its messages and raising alarms. Does no I/O. */

import {
  MAX_PEER_CLOCK_SKEW_MS,
  PEER_SYNC_PORT,
  type PeerSyncEndpoint,
} from '../../model/config/peer-sync-settings.ts';
import { type Finding, hostFinding } from '../../model/finding.ts';
import { memoize } from '../../model/memoize.ts';
import type { PeerSyncMessage } from '../wire/peer-message.ts';

export interface Peer extends PeerSyncEndpoint {
  /** The last accepted message, or null if there has been none. */
  readonly lastMessage: PeerMessage | null;
  /** The last rejection, or null if a message has been accepted since. */
  readonly lastRejection: { readonly atMs: number; readonly reason: string } | null;
}

export interface PeerMessage extends Omit<PeerSyncMessage, 'cluster' | 'director' | 'entries' | 'blocks'> {
  /** Time of receipt in monotonic ms. */
  readonly atMs: number;
}

/** This director's own values of the fields in a peer message. */
export interface LocalState {
  readonly cluster: string;
  readonly generation: number;
  readonly hash: string;
  readonly digest: string;
  readonly blockDigest: string;
  readonly isOnTrial?: true;
}

/**
 * A peer counts as unreachable after this long without a message. Peers send one message per second, and losing ten in
 * a row indicates a real failure.
 */
export const PEER_TIMEOUT_MS = 10_000;

/** Returns why a message with a valid signature does not come from the expected director, or null. */
export function findSenderProblem(message: PeerSyncMessage, { cluster }: LocalState, director: string): string | null {
  if (message.cluster !== cluster) return `it belongs to cluster ${message.cluster}`;
  return message.director === director ? null : `the sender identifies itself as ${message.director}`;
}

/** Returns how the sender's clock differs if the difference is too large, or null. */
export function findClockProblem({ sentAt }: PeerSyncMessage, wallMs: number): string | null {
  const skewMs = sentAt - wallMs;
  if (Math.abs(skewMs) <= MAX_PEER_CLOCK_SKEW_MS) return null;
  return `its clock is ${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? 'ahead' : 'behind'}; synchronise the clocks with NTP`;
}

export function isSilent({ lastMessage }: Peer, sinceMs: number, nowMs: number): boolean {
  return nowMs - (lastMessage?.atMs ?? sinceMs) >= PEER_TIMEOUT_MS;
}

/** The peer with the newest configuration, if that is newer than `generation`. */
export function findNewerPeer(
  generation: number,
  peers: readonly Peer[],
): { director: string; generation: number } | null {
  const newest = peers
    .flatMap(({ director, lastMessage }) =>
      lastMessage === null ? [] : [{ director, generation: lastMessage.generation }],
    )
    .reduce((a, b) => (b.generation > a.generation ? b : a), { director: '', generation });
  return newest.generation > generation ? newest : null;
}

/** Returns a peer whose newer configuration no longer lists this director. */
export function findRemovingPeer(generation: number, peers: readonly Peer[]): Peer | undefined {
  return peers.find(({ lastMessage }) => lastMessage?.isRecipientRemoved && lastMessage.generation > generation);
}

/** Returns a live peer that reports being MASTER of a virtual router with one of these VIPs. */
export function findMasterPeer(vips: readonly string[], peers: readonly Peer[], nowMs: number): Peer | undefined {
  return peers.find((peer) => peer.lastMessage?.masters.some((vip) => vips.includes(vip)) && !isSilent(peer, 0, nowMs));
}

/** Whether a peer reports that it is MASTER for these VIPs, and that it relays none of their connections. */
export function hasRelayEnded(vips: readonly string[], peers: readonly Peer[], nowMs: number): boolean {
  const relayed = findMasterPeer(vips, peers, nowMs)?.lastMessage?.relayedVips;
  return relayed !== undefined && !relayed.some((vip) => vips.includes(vip));
}

export function hasConfig({ lastMessage }: Peer, config: Pick<LocalState, 'generation' | 'hash'>): boolean {
  return lastMessage?.generation === config.generation && lastMessage.hash === config.hash;
}

/** After this long without a message, two are missing in a row, and connection sync messages may be lost too. */
export const CONTACT_TIMEOUT_MS = 3_000;

export function isInContact({ lastMessage }: Peer, nowMs: number): boolean {
  return lastMessage !== null && nowMs - lastMessage.atMs < CONTACT_TIMEOUT_MS;
}

/** Returns the first VIP of each instance for which a peer that is in contact reports that it is MASTER. */
export function listPeerMasters(peers: readonly Peer[], nowMs: number): Set<string> {
  return new Set(peers.flatMap((peer) => (isInContact(peer, nowMs) && peer.lastMessage?.masters) || []));
}

/** A peer whose release cannot block clients never has different blocks, because it would ignore them. */
export function hasDifferentBlocks({ lastMessage }: Peer, blockDigest: string): boolean {
  return lastMessage?.blockDigest !== undefined && lastMessage.blockDigest !== blockDigest;
}

/** True if the peer has the same configuration, overrides and blocks as this director. */
export function isInSync(peer: Peer, local: LocalState): boolean {
  return (
    hasConfig(peer, local) && peer.lastMessage?.digest === local.digest && !hasDifferentBlocks(peer, local.blockDigest)
  );
}

/**
 * Returns the alarms for peers whose messages are rejected, that send nothing, or whose state differs from this
 * director's.
 * @param sinceMs - when this director started listening for peers
 */
export function getPeerAlarms(peers: readonly Peer[], local: LocalState, sinceMs: number, nowMs: number): Finding[] {
  return peers.flatMap((peer) => {
    const { director, lastMessage, lastRejection } = peer;
    if (lastRejection !== null && nowMs - lastRejection.atMs < PEER_TIMEOUT_MS)
      return [hostFinding('agent.peer_sync', `ignoring peer sync messages from ${director}: ${lastRejection.reason}`)];
    if (isSilent(peer, sinceMs, nowMs)) {
      const seconds = Math.round((nowMs - (lastMessage?.atMs ?? sinceMs)) / 1000);
      return [
        hostFinding(
          'agent.peer_silent',
          `${director} was not heard from for ${seconds} s`,
          `check its lvs-agent and that UDP port ${PEER_SYNC_PORT} is open`,
          { peer: director },
        ),
      ];
    }
    // A trial ends by itself, so the difference needs no operator yet.
    if (lastMessage === null || lastMessage.isOnTrial || local.isOnTrial) return [];
    return describeConfigMismatch(director, lastMessage, local);
  });
}

function describeConfigMismatch(director: string, { generation, hash }: PeerMessage, local: LocalState): Finding[] {
  if (generation !== local.generation) {
    return [
      hostFinding(
        'agent.peer_sync',
        `${director} has configuration generation ${generation}, but this director has ${local.generation}`,
        `run \`lvsctl apply\``,
      ),
    ];
  }
  return hash === local.hash
    ? []
    : [
        hostFinding(
          'agent.peer_sync',
          `${director} has a different configuration with the same generation ${generation}`,
          `run \`lvsctl apply\``,
        ),
      ];
}

const toSet = memoize((vips: readonly string[]) => new Set(vips));

export function hasAny(listed: readonly string[] | null | undefined, vips: readonly string[]): boolean {
  return listed != null && vips.some((vip) => toSet(listed).has(vip));
}
