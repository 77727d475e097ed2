/**
 * Verifies host keys against known_hosts and the host key policy, before any secret is sent. Files are read once per
 * run.
 */
import { createHash } from 'node:crypto';
import { appendFile, mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { ServerHostKeyAlgorithm } from 'ssh2';
import type { HostConnection } from './connection.ts';
import type { ConnectionPhase, FailureReason } from './failure-details.ts';
import { checkHostKey, findHostEntries, formatKnownHostsLine, type KnownHost, parseKnownHosts } from './known-hosts.ts';

/** Host key verification for one handshake. `check` returns the reason to reject the key, or null. */
export interface HostKeyCheck {
  readonly algorithms: ServerHostKeyAlgorithm[];
  readonly check: (key: Buffer) => FailureReason | null;
  /**
   * Saves the host key to known_hosts if the `accept-new` policy accepted it as a new key. Call this function after a
   * successful login.
   */
  readonly learn: () => Promise<void>;
}

export interface HostKeyVerifier {
  forHost(host: HostConnection): Promise<HostKeyCheck>;
}

export const HOST_KEY_PHASE: ConnectionPhase = 'hostkey';

/** The supported host key algorithms, in order of preference. SHA-1 signatures (`ssh-rsa`) are excluded. */
const ALGORITHMS: readonly ServerHostKeyAlgorithm[] = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
];

export function createHostKeyVerifier(): HostKeyVerifier {
  const files = new Map<string, Promise<readonly KnownHost[]>>();
  const read = (file: string): Promise<readonly KnownHost[]> => {
    const known =
      files.get(file) ?? readFile(file, 'utf8').then((text) => parseKnownHosts(text, file), ignoreUnreadableFile);
    files.set(file, known);
    return known;
  };
  return {
    async forHost(host) {
      const all = (await Promise.all(host.knownHostsFiles.map(read))).flat();
      return createHostKeyCheck(host, findHostEntries(all, host.hostKeyName), () => files.clear());
    },
  };
}

/**
 * Returns no entries, so that an unreadable known_hosts file is treated as empty. With the `strict` policy, the host
 * key is then unknown and is rejected.
 */
function ignoreUnreadableFile(): readonly KnownHost[] {
  return [];
}

function createHostKeyCheck(host: HostConnection, entries: readonly KnownHost[], clearCache: () => void): HostKeyCheck {
  let toLearn: Buffer | undefined;
  const [file] = host.knownHostsFiles;
  return {
    algorithms: orderAlgorithms(entries),
    check(key) {
      if (host.hostKeyPolicy === 'off') return null;
      const verdict = checkHostKey(entries, key);
      if (verdict.kind === 'known') return null;
      if (verdict.kind === 'revoked') {
        return { kind: 'hostkey-revoked', fingerprint: formatFingerprint(key), place: formatLocation(verdict.entry) };
      }
      const presented = { fingerprint: formatFingerprint(key), type: readKeyType(key), lookup: host.hostKeyName };
      if (verdict.kind === 'changed')
        return { kind: 'hostkey-changed', ...presented, places: verdict.entries.map(formatLocation) };
      if (host.hostKeyPolicy === 'strict')
        return { kind: 'hostkey-unknown', ...presented, files: host.knownHostsFiles };
      toLearn = key;
      return null;
    },
    async learn() {
      if (toLearn === undefined || file === undefined) return;
      await mkdir(dirname(file), { recursive: true, mode: 0o700 });
      await appendFile(file, formatKnownHostsLine(host.hostKeyName, readKeyType(toLearn), toLearn), { mode: 0o600 });
      clearCache();
    },
  };
}

/**
 * Orders the host key algorithms so that the key types that known_hosts lists for the host come first. Otherwise a host
 * that is known only by its RSA key would present its ed25519 key, and its host key would appear to have changed.
 */
function orderAlgorithms(entries: readonly KnownHost[]): ServerHostKeyAlgorithm[] {
  const types = new Set(entries.filter(({ marker }) => marker === null).map(({ keyType }) => keyType));
  const isKnown = (algorithm: string): boolean => types.has(algorithm.startsWith('rsa-') ? 'ssh-rsa' : algorithm);
  return [...ALGORITHMS].sort((a, b) => Number(isKnown(b)) - Number(isKnown(a)));
}

function formatLocation({ file, line }: KnownHost): string {
  return `${file}:${line}`;
}

/** Formats the fingerprint of a key in the same way as `ssh-keygen -l`. */
function formatFingerprint(key: Buffer): string {
  return `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`;
}

/**
 * Returns the type of a public key. The key starts with its type as a length-prefixed string (RFC 4253 section 6.6).
 */
function readKeyType(key: Buffer): string {
  const length = key.length >= 4 ? key.readUInt32BE(0) : 0;
  return length > 0 && length <= 64 && key.length >= 4 + length ? key.toString('latin1', 4, 4 + length) : 'unknown';
}
