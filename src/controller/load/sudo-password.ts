/** Provides the password for sudo or doas: from the inventory, from -K, or from the topology, in this order. */
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { isSecretReference, type SecretSource } from '../../model/config/secret-source.ts';
import type { Host } from '../inventory/host.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { promptSecret } from '../output/prompt.ts';
import { fetchSecret } from './resolve-secrets.ts';

/** A command before the pipe may ask for its own passphrase first. */
const PIPE_TIMEOUT_MS = 60_000;

/** The answer to -K. It belongs to the process, because a playbook opens the cluster again for each cluster task. */
let typedPassword: string | null = null;
const fetched = new Map<string, Promise<string>>();

/**
 * Handles -K: asks on the terminal, or reads the first line of standard input if that is not a terminal.
 * @throws Failure (bad input) if no password is given
 */
export async function askSudoPassword(): Promise<void> {
  typedPassword ??= await (process.stdin.isTTY ? promptSecret('Password for sudo: ') : readFirstLine());
  if (typedPassword === null)
    throw new Failure(
      EXIT.badInput,
      process.stdin.isTTY ? '-K: the password is empty' : '-K: there is no terminal, and no password on standard input',
      ['pipe the password into lvsctl, or set ssh.become_password to a secret reference'],
    );
}

/** Returns the answer to -K, for an lvsctl that runs as a child process. */
export function getTypedSudoPassword(): string | null {
  return typedPassword;
}

function readFirstLine(): Promise<string | null> {
  const lines = createInterface({ input: process.stdin, signal: AbortSignal.timeout(PIPE_TIMEOUT_MS) });
  return new Promise<string | null>((resolve) => {
    lines.once('line', (line) => resolve(line || null)).once('close', () => resolve(null));
  }).finally(() => {
    lines.close();
    // A writer that keeps the pipe open would otherwise keep lvsctl running.
    process.stdin.destroy();
  });
}

/**
 * Returns the password of a host. Each reference is read once, however many hosts use it.
 * @throws Error if the password cannot be read or has several lines
 */
export async function readSudoPassword(configured: Host['becomePassword']): Promise<string | null> {
  if (configured === null || (typedPassword !== null && typeof configured === 'object')) return typedPassword;
  const password = (await readConfigured(configured))?.replace(/\r?\n?$/, '') ?? typedPassword;
  // sudo reads one line. The root shell would run the other lines as commands.
  if (password !== null && /[\r\n]/.test(password))
    throw new Failure(EXIT.badInput, 'the password for sudo has more than one line', [
      'make the file or the command give only the password, for example with `head -n 1`',
    ]);
  return password;
}

/** A secret comes from the topology. A text or a function comes from the inventory. */
function readConfigured(configured: NonNullable<Host['becomePassword']>): Promise<string> | string | null {
  if (typeof configured === 'function') return configured();
  const secret = typeof configured === 'string' ? parseInventorySecret(configured) : configured;
  const key = `${secret.source}:${secret.value}`;
  const fetching = fetched.get(key) ?? fetchSecret(secret);
  fetched.set(key, fetching);
  return fetching;
}

/** @throws Failure (bad input) if a password of the topology cannot be read, as for the topology's other secrets */
export async function requireSudoPasswords(hosts: readonly Host[]): Promise<void> {
  for (const { user, become, becomePassword } of hosts)
    if (user !== 'root' && become !== 'none' && typeof becomePassword === 'object')
      await readSudoPassword(becomePassword);
}

function parseInventorySecret(text: string): SecretSource {
  if (!isSecretReference(text)) return { source: 'literal', value: text };
  const source = text.slice(2, text.indexOf(':')) as SecretSource['source'];
  const value = text.slice(source.length + 3, -1);
  return { source, value: source === 'file' ? resolve(value.replace(/^~(?=\/)/, () => homedir())) : value };
}
