/**
 * Loads the cluster's shared peer sync key. lvsctl generates the key and installs it on every director, in a root-only
 * file with two lines: the fingerprint and the 32-byte key in hex. After a key change, a director signs with both keys
 * and accepts both for a while, so that directors can be updated one at a time without losing contact.
 */

import { parseKeyFile } from '../../model/config/peer-sync-settings.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { sha256 } from './datagram-signature.ts';

/** How long the previous key stays in use. This is longer than the `lvsctl apply` run that replaces the key. */
const PREVIOUS_KEY_LIFETIME_MS = 3_600_000;

interface Key {
  readonly id: string;
  readonly bytes: Uint8Array;
}

export class PeerSyncKeys {
  readonly #path: string;
  readonly #runtime: Runtime;
  #current: Key | null = null;
  /** The key that was current before the file was replaced, if that happened while this process was running. */
  #replaced: { readonly key: Key; readonly until: number } | null = null;
  #previousOnDisk: Key | null = null;
  #error: string | null = null;

  /** @param path - the key file; the previous key is in `<path>.former` */
  constructor(runtime: Runtime, path: string) {
    this.#path = path;
    this.#runtime = runtime;
    this.refresh();
  }

  /** Re-reads the key files. If the key file was deleted, its key stays in use until a new one appears. */
  refresh(): void {
    const former = `${this.#path}.former`;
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
    const known = [this.#current, before, this.#previousOnDisk].filter((key) => key !== null);
    return known.filter((key) => known.find(({ id }) => id === key.id) === key).map(({ bytes }) => bytes);
  }

  /** Fingerprint of the key in the file, or null if the file has no usable key. */
  get id(): string | null {
    return this.#error === null ? (this.#current?.id ?? null) : null;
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
      : [{ id: key.id, bytes: Buffer.from(key.hex, 'hex') }, null];
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return [null, code === 'ENOENT' ? `the key file ${path} is missing; run \`lvsctl apply\` to create it` : message];
  }
}
