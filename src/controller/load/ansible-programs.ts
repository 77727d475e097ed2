/**
 * Runs `ansible-inventory` for the inventories that only Ansible can read, and `ansible-vault` for encrypted variables.
 * Their messages can quote passwords from the inventory, so only known causes are passed on.
 */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatByteLimit, INPUT_LIMITS } from '../../model/input-limits.ts';
import { InventoryError } from '../inventory/inventory-error.ts';
import type { Decrypt } from '../inventory/parsed-inventory.ts';
import { isUtf8Locale } from '../output/style.ts';

const TIMEOUT_MS = 120_000;
/** Ansible indents its JSON deeply, so the output is several times as large as the same inventory in a file. */
const MAX_OUTPUT_BYTES = 2 * INPUT_LIMITS.fileBytes;

/** The vault password from the command line. Ansible also uses the passwords that its own configuration names. */
export interface VaultAccess {
  readonly passwordFile: string | undefined;
  readonly password: string | undefined;
}

const NO_PASSWORD =
  'no vault password is available; use --ask-vault-pass, --vault-password-file or ANSIBLE_VAULT_PASSWORD_FILE';

/** Messages of Ansible, and the causes that they stand for. The first match counts. */
const CAUSES: readonly (readonly [RegExp, string])[] = [
  [/vault password file \S+ was not found/, 'the vault password file does not exist'],
  [/Decryption failed/, 'the vault password is wrong, or the encrypted text is damaged'],
  [/no vault secrets found|EOFError|A vault password is required/, NO_PASSWORD],
  [/[Vv]ault password (?:client )?script|Invalid vault password/, 'the vault password file gave no password'],
  [/[Vv]ault (?:format|vaulttext)|not vault encrypted/, 'the encrypted text is damaged'],
  [/unknown plugin '([\w.]+)'/, 'the inventory plugin $1 is not installed'],
  [/problem running (\S+) --list \(\[Errno 13/, 'the script $1 is not executable'],
  [/Failed to parse (\S+) with (?:the ')?script'? plugin/, 'the script $1 failed or printed no valid inventory'],
  [/failed to parse inventory source (\S+)/, 'Ansible cannot read $1'],
];

/**
 * Returns the output of `ansible-inventory --list --export` for the sources.
 * @param usesVarsFiles - whether a plugin needs group_vars and host_vars. Otherwise, Ansible skips them, because it
 * would fail on an encrypted file of a host that the run does not use.
 * @throws InventoryError
 */
export function listWithAnsible(sources: readonly string[], usesVarsFiles: boolean, vault: VaultAccess): string {
  const args = ['--list', '--export', ...sources.map((source) => `--inventory=${source}`)];
  // By default, Ansible skips a source that fails, and reports success with fewer hosts.
  const env = {
    ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: 'True',
    ...(usesVarsFiles ? {} : { ANSIBLE_VARS_ENABLED: '' }),
  };
  return run('ansible-inventory', args, vault, env);
}

/** Creates a function that decrypts each text once. `ansible-inventory` would print `!vault` values undecrypted. */
export function createDecrypter(vault: VaultAccess): Decrypt {
  const results = new Map<string, string | InventoryError>();
  let lastingError: InventoryError | undefined;
  return (ciphertext) => {
    const result = results.get(ciphertext) ?? lastingError ?? decryptOnce(ciphertext, vault);
    results.set(ciphertext, result);
    if (typeof result === 'string') return result;
    if (result.message.endsWith(NO_PASSWORD)) lastingError = result;
    throw result;
  };
}

function decryptOnce(ciphertext: string, vault: VaultAccess): string | InventoryError {
  // Standard input may be needed for the password. Only the encrypted text is written to the disk.
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-vault-'));
  try {
    writeFileSync(join(folder, 'encrypted'), ciphertext);
    return run('ansible-vault', ['decrypt', '--output', '-', join(folder, 'encrypted')], vault);
  } catch (error) {
    if (!(error instanceof InventoryError)) throw error;
    return new InventoryError(`cannot decrypt the Ansible Vault content: ${error.message}`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function run(program: string, args: readonly string[], vault: VaultAccess, env: NodeJS.ProcessEnv = {}): string {
  const options = {
    encoding: 'utf8',
    // Ansible refuses to start in a locale that is not UTF-8.
    env: {
      ...process.env,
      ...(isUtf8Locale(process.env) ? {} : { LC_ALL: 'C.UTF-8' }),
      ANSIBLE_ASK_VAULT_PASS: 'False',
      ANSIBLE_FORCE_COLOR: 'False',
      ANSIBLE_VERBOSITY: '0',
      ...env,
    },
    // Without a terminal, Ansible cannot prompt in the middle of a run, and reads a password from standard input.
    detached: true,
    input: vault.password === undefined ? '' : `${vault.password}\n`,
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
    maxBuffer: MAX_OUTPUT_BYTES,
  } as const;
  const passwordArgs = [
    ...(vault.password === undefined ? [] : ['--ask-vault-pass']),
    ...(vault.passwordFile === undefined ? [] : [`--vault-password-file=${vault.passwordFile}`]),
  ];
  const result = spawnSync(program, [...args, ...passwordArgs], options);
  if (result.status === 0) return result.stdout;
  // A script that the program started may still run.
  if (result.pid > 0 && result.signal !== null) killGroup(result.pid);
  throw new InventoryError(describeFailure(program, result));
}

function killGroup(leader: number): void {
  try {
    process.kill(-leader, 'SIGKILL');
  } catch {
    // The group has no process left.
  }
}

function describeFailure(program: string, { error, stderr, status }: SpawnSyncReturns<string>): string {
  const code = (error as NodeJS.ErrnoException | undefined)?.code;
  if (code === 'ENOENT')
    return `${program} is not installed; install ansible-core, which provides ansible-inventory and ansible-vault`;
  if (code === 'ETIMEDOUT') return `${program} did not finish within ${TIMEOUT_MS / 1000} s`;
  if (code === 'ENOBUFS')
    return `${program} printed more than ${formatByteLimit(MAX_OUTPUT_BYTES)}, which is the limit`;
  // Ansible wraps its messages at the width of the terminal, also after a hyphen.
  const text = (stderr ?? '').replace(/(?<=\w-)\n/g, '').replace(/\s+/g, ' ');
  for (const [pattern, cause] of CAUSES) {
    const match = pattern.exec(text);
    if (match !== null) return cause.replace('$1', () => match[1] ?? '');
  }
  return `${program} failed (${code ?? `exit code ${status}`})`;
}
