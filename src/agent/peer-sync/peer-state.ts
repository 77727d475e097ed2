/** What is known of the other directors: who was heard when, whom to believe, and what that means for this one. Pure. */
import type { PeerSyncEndpoint } from '../../model/config/peer-sync.ts';
import type { PeerSyncMessage } from '../wire/peer-message.ts';

export interface Peer extends PeerSyncEndpoint {
  /** The last message that was believed; null: none yet. */
  readonly lastMessage: PeerMessage | null;
  /** The last that was not, if none was believed since; and why, as a sentence's end. */
  readonly lastRejection: { readonly atMs: number; readonly reason: string } | null;
}

export interface PeerMessage extends Omit<PeerSyncMessage, 'cluster' | 'director' | 'entries'> {
  /** CLOCK_MONOTONIC ms. */
  readonly atMs: number;
}

/** What this director is, in the same terms. */
export interface LocalState {
  readonly cluster: string;
  readonly generation: number;
  readonly hash: string;
  readonly digest: string;
  /** First addresses of the virtual routers that it is MASTER of. */
  readonly masters: readonly string[];
  /** First addresses of those that it does not see well. */
  readonly blind: readonly string[];
}

/** How far two directors' clocks may be apart: what is older is a repetition of something overheard. */
const MAX_CLOCK_SKEW_MS = 60_000;
/** By then whatever was overheard is too old to be repeated, and a sender whose clock went back may count from there. */
const REPLAY_WINDOW_MS = 2 * MAX_CLOCK_SKEW_MS;
/** Ten messages lost in a row are no accident. */
const PEER_TIMEOUT_MS = 10_000;

/** Why a message is not believed; null: it is. Its seal has been checked. */
export function findMessageProblem(
  message: PeerSyncMessage,
  { cluster }: LocalState,
  director: string,
  wallMs: number,
): string | null {
  if (message.cluster !== cluster) return `it belongs to cluster ${message.cluster}`;
  if (message.director !== director) return `it calls itself ${message.director}`;
  const skewMs = message.sentAt - wallMs;
  if (Math.abs(skewMs) <= MAX_CLOCK_SKEW_MS) return null;
  return `its clock is ${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? 'ahead' : 'behind'}: set the clocks (NTP)`;
}

/** Not a repetition. A sender that starts anew counts anew; what an older process of it said never comes again. */
export function isNewMessage(message: PeerSyncMessage, lastMessage: PeerMessage | null, nowMs: number): boolean {
  if (lastMessage === null || nowMs - lastMessage.atMs > REPLAY_WINDOW_MS) return true;
  if (message.startedAt !== lastMessage.startedAt) return message.startedAt > lastMessage.startedAt;
  return message.counter > lastMessage.counter;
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

/** Who says, and is heard, that it is MASTER of a virtual router with one of these addresses. */
export function findMasterPeer(
  vips: readonly string[],
  peers: readonly Peer[],
  sinceMs: number,
  nowMs: number,
): Peer | undefined {
  return peers.find(
    (peer) => !isSilent(peer, sinceMs, nowMs) && peer.lastMessage?.masters.some((address) => vips.includes(address)),
  );
}

/** Whether one knows the same of configuration and realservers. */
export function isInSync({ lastMessage }: Peer, local: LocalState): boolean {
  return (
    lastMessage !== null &&
    lastMessage.generation === local.generation &&
    lastMessage.hash === local.hash &&
    lastMessage.digest === local.digest
  );
}

/** What an operator should know, one sentence each. @param sinceMs from when on they are listened for */
export function getPeerAlarms(peers: readonly Peer[], local: LocalState, sinceMs: number, nowMs: number): string[] {
  return peers.flatMap((peer) => {
    const { director, lastMessage, lastRejection } = peer;
    if (lastRejection !== null && nowMs - lastRejection.atMs < PEER_TIMEOUT_MS)
      return [`${director} is not believed: ${lastRejection.reason}`];
    if (isSilent(peer, sinceMs, nowMs)) {
      const seconds = Math.round((nowMs - (lastMessage?.atMs ?? sinceMs)) / 1000);
      return [`${director} was not heard from for ${seconds} s`];
    }
    return lastMessage === null ? [] : describeConfigMismatch(director, lastMessage, local);
  });
}

function describeConfigMismatch(director: string, { generation, hash }: PeerMessage, local: LocalState): string[] {
  if (generation !== local.generation) {
    return [`${director} has generation ${generation} of the configuration, this director ${local.generation}`];
  }
  return hash === local.hash ? [] : [`${director} has another configuration under generation ${generation}`];
}
