/**
 * Offers authentication methods in this order: key files without a passphrase, the SSH agent, key files with a
 * passphrase, then a password. The initial `none` request is skipped to save a round trip.
 */
import { readFileSync } from 'node:fs';
// Use the default import, because ssh2 is a CommonJS module and Node detects only some of its named exports.
import ssh2, { type AnyAuthMethod, type AuthHandlerMiddleware, type ParsedKey } from 'ssh2';
import type { ResolvedHost } from './connection.ts';
import { readPublicKey } from './key-files.ts';
import { askPassphrase, type SecretPrompts } from './secret-prompts.ts';

export interface Login {
  readonly handler: AuthHandlerMiddleware;
  /** Descriptions of the authentication methods tried so far, for error messages. */
  readonly tried: readonly string[];
  /** Identity files that could not be used, and why. */
  readonly unusable: readonly UnusableKey[];
  /** The passphrase prompt for which the login is waiting, or which the operator interrupted. */
  readonly prompt: Promise<unknown> | undefined;
}

interface UnusableKey {
  readonly file: string;
  readonly why: string;
  /** The key is encrypted, and the passphrase was missing or wrong. */
  readonly needsPassphrase?: true;
}

/** The private keys of a run. Each file is parsed and decrypted only once. */
export interface Keyring {
  /** Returns the private key, or undefined if the file does not exist. Does not ask for a passphrase. */
  load(file: string): ParsedKey | UnusableKey | undefined;
  unlock(file: string): Promise<ParsedKey | UnusableKey | undefined>;
}

export function createKeyring(prompts: SecretPrompts): Keyring {
  const loaded = new Map<string, ParsedKey | UnusableKey | undefined>();
  const unlocked = new Map<string, Promise<ParsedKey | UnusableKey | undefined>>();
  return {
    load: (file) => loaded.getOrInsertComputed(file, () => loadKey(file, null)),
    unlock(file) {
      const key = unlocked.get(file) ?? askPassphrase(prompts, file).then((passphrase) => loadKey(file, passphrase));
      unlocked.set(file, key);
      return key;
    },
  };
}

interface Offer {
  readonly label: string;
  readonly method: AnyAuthMethod;
}

/** @param agentKeys - the public keys in the SSH agent */
export function createLogin(host: ResolvedHost, keyring: Keyring, agentKeys: readonly Buffer[]): Login {
  const tried: string[] = [];
  const unusable: UnusableKey[] = [];
  const offers = listOffers(host, keyring, agentKeys, unusable);
  let prompt: Promise<unknown> | undefined;
  const findNext = async (): Promise<Offer | undefined> => {
    for (let offer = offers.shift(); offer !== undefined; offer = offers.shift()) {
      if ('method' in offer) return offer;
      const unlocking = keyring.unlock(offer.file);
      prompt = unlocking;
      const key = await unlocking;
      prompt = undefined;
      if (key !== undefined && !('why' in key)) return offerKey(host, offer.file, key);
      unusable.push(key ?? offer);
    }
    return undefined;
  };
  const handler: AuthHandlerMiddleware = (_methodsLeft, _partialSuccess, next) => {
    findNext()
      .catch(() => undefined)
      .then((offer) => {
        if (offer === undefined) return stopAuthentication(next);
        tried.push(offer.label);
        next(offer.method);
      })
      // ssh2 throws if the connection was closed during a prompt. The session has then already reported that.
      .catch(() => {});
  };
  return {
    handler,
    tried,
    unusable,
    get prompt() {
      return prompt;
    },
  };
}

/** Lists what to offer, in order. An UnusableKey in the result stands for a key that needs its passphrase first. */
function listOffers(
  host: ResolvedHost,
  keyring: Keyring,
  agentKeys: readonly Buffer[],
  unusable: UnusableKey[],
): (Offer | UnusableKey)[] {
  const files: Offer[] = [];
  const locked: UnusableKey[] = [];
  const named: Buffer[] = [];
  let others = agentKeys;
  for (const file of host.identities) {
    const key = keyring.load(file);
    const publicKey = readPublicKey(file);
    const inAgent = others.find((candidate) => publicKey?.equals(candidate));
    others = others.filter((candidate) => candidate !== inAgent);
    if (key !== undefined && !('why' in key)) files.push(offerKey(host, file, key));
    else if (inAgent !== undefined) named.push(inAgent);
    else if (key !== undefined) (key.needsPassphrase ? locked : unusable).push(key);
  }
  return [
    ...files,
    ...offerAgent(host, host.identitiesOnly ? named : [...named, ...others]),
    ...locked,
    ...offerPassword(host),
  ];
}

function offerKey({ user }: ResolvedHost, file: string, key: ParsedKey): Offer {
  return { label: `key ${file}`, method: { type: 'publickey', username: user, key } };
}

function offerAgent({ user, agentSocket }: ResolvedHost, keys: readonly Buffer[]): Offer[] {
  if (agentSocket === null || keys.length === 0) return [];
  return [
    { label: 'SSH agent keys', method: { type: 'agent', username: user, agent: new FilteredAgent(agentSocket, keys) } },
  ];
}

function offerPassword({ user, password }: ResolvedHost): Offer[] {
  if (password === null) return [];
  return [
    { label: 'password', method: { type: 'password', username: user, password } },
    { label: 'keyboard-interactive', method: createKeyboardInteractiveMethod(user, password) },
  ];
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

function loadKey(file: string, passphrase: string | null): ParsedKey | UnusableKey | undefined {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? undefined : { file, why: `cannot be read (${code})` };
  }
  const key = getFirstKey(ssh2.utils.parseKey(bytes, passphrase ?? undefined));
  if (!(key instanceof Error))
    return key.isPrivateKey() ? key : { file, why: 'is a public key, and the SSH agent does not have its private key' };
  if (passphrase !== null) return { file, why: 'cannot be decrypted with this passphrase', needsPassphrase: true };
  if (/encrypted|passphrase/i.test(key.message)) return { file, why: 'needs a passphrase', needsPassphrase: true };
  return { file, why: "is not a supported private key; only OpenSSH's ssh can use PKCS#8 and FIDO keys" };
}

/**
 * Returns the first key of a parsed key file. An OpenSSH key file may hold several keys. ssh2 then returns an array,
 * although its type definitions do not say so.
 */
function getFirstKey(parsed: ParsedKey | Error): ParsedKey | Error {
  return Array.isArray(parsed) ? (parsed[0] as ParsedKey) : parsed;
}

/** An SSH agent client that offers only the given keys, in the given order. */
class FilteredAgent extends ssh2.OpenSSHAgent {
  readonly #allowedKeys: readonly Buffer[];

  constructor(socket: string, allowedKeys: readonly Buffer[]) {
    super(socket);
    this.#allowedKeys = allowedKeys;
  }

  override getIdentities(callback: Parameters<ssh2.OpenSSHAgent['getIdentities']>[0]): void {
    super.getIdentities((error, keys = []) =>
      callback(
        error,
        this.#allowedKeys.flatMap((allowed) => keys.filter((key) => allowed.equals((key as ParsedKey).getPublicSSH()))),
      ),
    );
  }
}
