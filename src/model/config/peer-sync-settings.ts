/**
 * The network endpoints and the key file format of peer sync. Peer sync is the protocol with which the agents share
 * their configuration version and their drains.
 */
import type { Address } from '../address.ts';
import type { Config } from './config.ts';

/**
 * The UDP port for messages between the agents, and the TCP port for a resync. Each agent listens on the first of its
 * director's own addresses (`dip`). The number 8112 was chosen to resemble the IP protocol number of VRRP, 112.
 */
export const PEER_SYNC_PORT = 8112;

/**
 * The longest time that a starting agent keeps its director from becoming MASTER while it waits for the agents on the
 * other directors. Their messages tell it whether its configuration is out of date. The wait happens only at start-up.
 */
export const WAIT_FOR_PEERS_MS = 2_000;

/** A message whose timestamp differs from the local clock by more than this is rejected as a possible replay. */
export const MAX_PEER_CLOCK_SKEW_MS = 60_000;

export interface PeerSyncEndpoint {
  readonly director: string;
  readonly address: Address;
}

/**
 * Returns the address on which each director exchanges messages with the other agents. Directors without an address of
 * their own (`dip`) are skipped.
 */
export function listPeerSyncEndpoints({ directors }: Config): PeerSyncEndpoint[] {
  return directors.flatMap(({ name, dips }) =>
    dips.slice(0, 1).map(({ address }): PeerSyncEndpoint => ({ director: name, address })),
  );
}

export interface PeerSyncKey {
  /** The fingerprint, which is safe to show. */
  readonly id: string;
  /** The secret, 32 bytes. */
  readonly hex: string;
  /** How often `lvsctl replace-key` has been started in the cluster. Of two keys, the one with the higher count is newer. */
  readonly replacements: number;
}

/** The suffixes of the files beside the key file: the key before an `apply`, and the key that is about to replace it. */
export const KEY_SUFFIXES = { former: '.former', next: '.next' } as const;

/**
 * Formats the file for the key that all directors of a cluster share: the fingerprint, the secret, and a count that is
 * not 0, each on a line. Releases before 0.26.0 ignore the third line.
 * @param digest - computes SHA-256 in hex. It is a parameter because code in this folder may not import node:crypto.
 */
export function formatKeyFile(hex: string, digest: (text: string) => string, replacements = 0): string {
  return `${computeFingerprint(hex, digest)}\n${hex}\n${replacements === 0 ? '' : `replacements ${replacements}\n`}`;
}

/** Parses the key file that `formatKeyFile` produces. Returns undefined if the file is corrupt. */
export function parseKeyFile(text: string, digest: (text: string) => string): PeerSyncKey | undefined {
  const [id, hex = ''] = text.split('\n');
  const isValid = /^[0-9a-f]{64}$/.test(hex) && id === computeFingerprint(hex, digest);
  const replacements = Number(/^replacements (\d{1,9})$/m.exec(text)?.[1] ?? 0);
  return isValid ? { id, hex, replacements } : undefined;
}

export function computeFingerprint(hex: string, digest: (text: string) => string): string {
  return digest(hex).slice(0, 32);
}
