/**
 * Loads the cluster's shared peer sync key. lvsctl generates the key and installs it on every director, in a root-only
 * file. During a key change, a director signs with both keys and accepts both, so that the directors stay in contact.
 */

import { KEY_SUFFIXES, parseKeyFile } from '../../model/config/peer-sync-settings.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { sha256 } from '../runtime/signatures.ts';

/** How long the previous key stays in use. This is longer than the `lvsctl apply` run that replaces the key. */
const PREVIOUS_KEY_LIFETIME_MS = 3_600_000;

interface Key {
  readonly id: string;
  readonly bytes: Uint8Array;
  readonly replacements: number;
}

export class PeerSyncKeys {
  readonly #path: string;
  readonly #runtime: Runtime;
  #current: Key | null = null;
  /** The key that was current before the file was replaced, if that happened while this process was running. */
  #replaced: { readonly key: Key; readonly until: number } | null = null;
  #previousOnDisk: Key | null = null;
  #next: Key | null = null;
  #error: string | null = null;

  constructor(runtime: Runtime, path: string) {
    this.#path = path;
    this.#runtime = runtime;
    this.refresh();
  }

  /** Re-reads the key files. If the key file was deleted, its key stays in use until a new one appears. */
  refresh(): void {
    const former = this.#path + KEY_SUFFIXES.former;
    // Read first, so that the new key is found in one of the two files while it is renamed.
    [this.#next] = readKey(this.#runtime, this.#path + KEY_SUFFIXES.next);
    const [key, error] = readKey(this.#runtime, this.#path);
    this.#error = error;
    this.#previousOnDisk = isRecent(this.#runtime, former) ? readKey(this.#runtime, former)[0] : null;
    if (key === null || key.id === this.#current?.id) return;
    if (this.#current !== null)
      this.#replaced = { key: this.#current, until: this.#runtime.clock.wall() + PREVIOUS_KEY_LIFETIME_MS };
    this.#current = key;
  }

  /** All keys for signing and verifying, newest first. Empty if there is no key. */
  get all(): readonly Uint8Array[] {
    const before =
      this.#replaced !== null && this.#replaced.until > this.#runtime.clock.wall() ? this.#replaced.key : null;
    // The purpose of `lvsctl replace-key` is that no earlier key works.
    const earlier = this.#current?.replacements ? [] : [before, this.#previousOnDisk];
    const known = [this.#pending, this.#current, ...earlier].filter((key) => key !== null);
    return known.filter((key) => known.find(({ id }) => id === key.id) === key).map(({ bytes }) => bytes);
  }

  /** Fingerprint of the key in the file, or null if the file has no usable key. */
  get id(): string | null {
    return this.#error === null ? (this.#current?.id ?? null) : null;
  }

  /** Fingerprint of the key of an unfinished replacement, or null. */
  get nextId(): string | null {
    return this.#pending?.id ?? null;
  }

  /** A director that has missed a replacement can still have the file of an earlier, interrupted one. */
  get #pending(): Key | null {
    return this.#next !== null && this.#next.replacements > (this.#current?.replacements ?? 0) ? this.#next : null;
  }

  /** Why the file has no usable key, or null. */
  get error(): string | null {
    return this.#error;
  }
}

function isRecent({ clock, fs }: Runtime, path: string): boolean {
  return (fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) > clock.wall() - PREVIOUS_KEY_LIFETIME_MS;
}

function readKey({ fs }: Runtime, path: string): [Key, null] | [null, string] {
  try {
    const key = parseKeyFile(fs.readFileSync(path, 'utf8'), sha256);
    return key === undefined
      ? [null, `the key file ${path} is corrupt; delete it and run \`lvsctl apply\``]
      : [{ id: key.id, bytes: Buffer.from(key.hex, 'hex'), replacements: key.replacements }, null];
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return [null, code === 'ENOENT' ? `the key file ${path} is missing; run \`lvsctl apply\` to create it` : message];
  }
}
