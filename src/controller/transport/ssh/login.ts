/**
 * Offers authentication methods in this order: identity files, the SSH agent, then a password. The initial `none`
 * request is skipped to save a round trip.
 */
import { readFile } from 'node:fs/promises';
// Use the default import, because ssh2 is a CommonJS module and Node detects only some of its named exports.
import ssh2, { type AnyAuthMethod, type AuthHandlerMiddleware, type ParsedKey } from 'ssh2';
import type { HostConnection } from './connection.ts';

export interface Login {
  readonly handler: AuthHandlerMiddleware;
  /** Descriptions of the authentication methods tried so far, for error messages. */
  readonly tried: readonly string[];
  /** Identity files that could not be used, and why. */
  readonly unusable: readonly UnusableKey[];
}

export interface UnusableKey {
  readonly file: string;
  readonly why: string;
  /** The key is encrypted, and the passphrase was missing or wrong. */
  readonly needsPassphrase?: true;
}

/** Prompts for the passphrase of a key file. Returns null if there is no terminal or the user declines. */
export type AskPassphrase = (file: string) => Promise<string | null>;

export interface Keyring {
  /**
   * Returns the private key, or undefined if the file does not exist. The result is cached, so each file is read only
   * once.
   */
  load(file: string): Promise<ParsedKey | UnusableKey | undefined>;
}

export function createKeyring(askPassphrase: AskPassphrase = async () => null): Keyring {
  const loaded = new Map<string, Promise<ParsedKey | UnusableKey | undefined>>();
  return {
    load(file) {
      const key = loaded.get(file) ?? loadKey(file, askPassphrase);
      loaded.set(file, key);
      return key;
    },
  };
}

export async function createLogin(host: HostConnection, keys: Keyring): Promise<Login> {
  const unusable: UnusableKey[] = [];
  const offers: { readonly label: string; readonly method: AnyAuthMethod }[] = [];
  for (const file of host.identities) {
    const key = await keys.load(file);
    if (key === undefined) continue;
    if ('why' in key) unusable.push(key);
    else offers.push({ label: `key ${file}`, method: { type: 'publickey', username: host.user, key } });
  }
  if (host.agentSocket !== null) {
    const allowedKeys = host.identitiesOnly ? await readPublicKeys(host.identities) : null;
    const agent = new FilteredAgent(host.agentSocket, allowedKeys);
    offers.push({ label: 'SSH agent keys', method: { type: 'agent', username: host.user, agent } });
  }
  if (host.password !== null) {
    offers.push({ label: 'password', method: { type: 'password', username: host.user, password: host.password } });
  }
  if (host.password !== null) {
    offers.push({ label: 'keyboard-interactive', method: createKeyboardInteractiveMethod(host.user, host.password) });
  }
  const tried: string[] = [];
  const remaining = offers[Symbol.iterator]();
  const handler: AuthHandlerMiddleware = (_methodsLeft, _partialSuccess, next) => {
    const offer = remaining.next();
    if (offer.done) return stopAuthentication(next);
    tried.push(offer.value.label);
    next(offer.value.method);
  };
  return { handler, tried, unusable };
}

/**
 * Creates the keyboard-interactive method (RFC 4256), for servers that accept passwords only through PAM. A prompt
 * without echo is assumed to be the password prompt.
 */
function createKeyboardInteractiveMethod(username: string, password: string): AnyAuthMethod {
  return {
    type: 'keyboard-interactive',
    username,
    prompt: (_name, _instructions, _language, prompts, finish) =>
      finish(prompts.map(({ echo }) => (echo === true ? '' : password))),
  };
}

/**
 * Tells ssh2 to stop trying authentication methods by passing `false`. The cast is needed because ssh2's type
 * definitions do not allow that value.
 */
function stopAuthentication(next: (method: never) => void): void {
  next(false as never);
}

async function loadKey(file: string, askPassphrase: AskPassphrase): Promise<ParsedKey | UnusableKey | undefined> {
  const bytes = await readFile(file).catch((error: NodeJS.ErrnoException) => error);
  if (bytes instanceof Error)
    return bytes.code === 'ENOENT' ? undefined : { file, why: `cannot be read (${bytes.code})` };
  const key = getFirstKey(ssh2.utils.parseKey(bytes));
  if (!(key instanceof Error)) return requirePrivateKey(key, file);
  if (!/encrypted|passphrase/i.test(key.message)) return { file, why: 'is not a supported private key' };
  const passphrase = await askPassphrase(file);
  if (passphrase === null) return { file, why: 'needs a passphrase', needsPassphrase: true };
  const unlocked = getFirstKey(ssh2.utils.parseKey(bytes, passphrase));
  if (unlocked instanceof Error)
    return { file, why: 'cannot be decrypted with this passphrase', needsPassphrase: true };
  return requirePrivateKey(unlocked, file);
}

function requirePrivateKey(key: ParsedKey, file: string): ParsedKey | UnusableKey {
  return key.isPrivateKey() ? key : { file, why: 'is a public key, but a private key is required' };
}

/**
 * Returns the first key of a parsed key file. An OpenSSH key file may hold several keys. ssh2 then returns an array,
 * although its type definitions do not say so.
 */
function getFirstKey(parsed: ParsedKey | Error): ParsedKey | Error {
  return Array.isArray(parsed) ? (parsed[0] as ParsedKey) : parsed;
}

/**
 * Reads the public key (.pub file) of each identity file. With IdentitiesOnly, only these keys may be used from the SSH
 * agent. Reading the .pub file also works if the private key is encrypted.
 */
async function readPublicKeys(files: readonly string[]): Promise<Buffer[]> {
  const texts = await Promise.all(files.map((file) => readFile(`${file}.pub`).catch(() => undefined)));
  return texts.flatMap((text) => {
    const key = text === undefined ? undefined : getFirstKey(ssh2.utils.parseKey(text));
    return key === undefined || key instanceof Error ? [] : [key.getPublicSSH()];
  });
}

/** An SSH agent client that offers only the given keys, or all keys if the list is null. */
class FilteredAgent extends ssh2.OpenSSHAgent {
  readonly #allowedKeys: readonly Buffer[] | null;

  constructor(socket: string, allowedKeys: readonly Buffer[] | null) {
    super(socket);
    this.#allowedKeys = allowedKeys;
  }

  override getIdentities(callback: Parameters<ssh2.OpenSSHAgent['getIdentities']>[0]): void {
    super.getIdentities((error, keys) => {
      const allowedKeys = this.#allowedKeys;
      if (allowedKeys === null || keys === undefined) return callback(error, keys);
      callback(
        error,
        keys.filter((key) => allowedKeys.some((allowed) => allowed.equals((key as ParsedKey).getPublicSSH()))),
      );
    });
  }
}
