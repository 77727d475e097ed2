/**
 * Parses known_hosts files (sshd(8), "SSH_KNOWN_HOSTS FILE FORMAT") and looks up host keys. As in OpenSSH, malformed
 * lines and unknown key types are ignored.
 */
import { createHmac } from 'node:crypto';
import { matchesPatterns } from './name-patterns.ts';

export interface KnownHost {
  readonly marker: 'revoked' | 'cert-authority' | null;
  /**
   * The host names of the entry, from the first field of the line. The value is a comma-separated list of patterns, or
   * a hashed name in the form `|1|salt|hash`.
   */
  readonly names: string;
  readonly keyType: string;
  readonly key: Buffer;
  readonly file: string;
  readonly line: number;
}

export type HostKeyStatus =
  | { readonly kind: 'known' }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'changed'; readonly entries: readonly KnownHost[] }
  | { readonly kind: 'revoked'; readonly entry: KnownHost };

export function parseKnownHosts(text: string, file: string): KnownHost[] {
  return text.split('\n').flatMap((line, index) => parseLine(line.trim(), file, index + 1) ?? []);
}

function parseLine(line: string, file: string, number: number): KnownHost | undefined {
  if (line === '' || line.startsWith('#')) return undefined;
  const fields = line.split(/[ \t]+/);
  const marker = fields[0]?.startsWith('@') ? fields.shift() : null;
  if (marker !== null && marker !== '@revoked' && marker !== '@cert-authority') return undefined;
  const [names, keyType, base64] = fields;
  if (!names || !keyType || !base64) return undefined;
  const key = Buffer.from(base64, 'base64');
  if (key.length < 8) return undefined;
  return {
    marker: marker === null ? null : marker === '@revoked' ? 'revoked' : 'cert-authority',
    names,
    keyType,
    key,
    file,
    line: number,
  };
}

/** Returns the host's name in known_hosts: the plain name for port 22, otherwise `[name]:port`. */
export function formatKnownHostsName(name: string, port: number): string {
  const lower = name.toLowerCase();
  return port === 22 ? lower : `[${lower}]:${port}`;
}

export function findHostEntries(entries: readonly KnownHost[], name: string): KnownHost[] {
  return entries.filter((entry) => matchesNames(entry.names, name));
}

/**
 * Compares a host key with known_hosts, and returns whether the key is known, unknown, changed or revoked.
 * @param matching - the host's entries, as returned by findHostEntries
 */
export function checkHostKey(matching: readonly KnownHost[], key: Buffer): HostKeyStatus {
  const revoked = matching.find((entry) => entry.marker === 'revoked' && entry.key.equals(key));
  if (revoked) return { kind: 'revoked', entry: revoked };
  const trusted = matching.filter((entry) => entry.marker === null);
  if (trusted.length === 0) return { kind: 'unknown' };
  return trusted.some((entry) => entry.key.equals(key)) ? { kind: 'known' } : { kind: 'changed', entries: trusted };
}

/** Formats the line that is appended to known_hosts when the `accept-new` policy accepts a new key. */
export function formatKnownHostsLine(name: string, keyType: string, key: Buffer): string {
  return `${name} ${keyType} ${key.toString('base64')}\n`;
}

function matchesNames(names: string, name: string): boolean {
  if (names.startsWith('|')) return matchesHash(names, name);
  return matchesPatterns(names.toLowerCase().split(','), name);
}

/**
 * Returns true if a hashed known_hosts name (HashKnownHosts) matches the host name. The format is
 * `|1|base64(salt)|base64(hash)`. The hash is the HMAC-SHA1 of the host name, with the salt as the key.
 */
function matchesHash(names: string, name: string): boolean {
  const [, version, salt, hash] = names.split('|');
  if (version !== '1' || !salt || !hash) return false;
  return createHmac('sha1', Buffer.from(salt, 'base64')).update(name).digest('base64') === hash;
}
