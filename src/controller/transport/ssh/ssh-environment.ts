/** Reads the local settings that every connection uses: the home folder, the user name and the environment. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';

export interface SshEnvironment {
  /** $HOME. lvsctl reads the `.ssh` folder there. */
  readonly home: string;
  /** The home folder in the user database. ssh(1) reads the `.ssh` folder there, and ignores $HOME. */
  readonly accountHome: string;
  /** The local user name, which is OpenSSH's default login name. */
  readonly localUser: string;
  readonly systemConfig: string;
  /** The environment variables, which ssh(1) also receives. */
  readonly variables: NodeJS.ProcessEnv;
}

const SYSTEM_CONFIG = '/etc/ssh/ssh_config';

export function readSshEnvironment(): SshEnvironment {
  const { username, homedir: accountHome } = userInfo();
  return {
    home: homedir() || accountHome,
    accountHome,
    localUser: username,
    systemConfig: SYSTEM_CONFIG,
    variables: process.env,
  };
}

export function hasOtherHome({ home, accountHome }: SshEnvironment): boolean {
  return join(home, '.ssh') !== join(accountHome, '.ssh');
}

let includingFile: string | undefined;

/**
 * Returns the options that make ssh(1) read $HOME/.ssh/config. `-F` with that file would turn off the system's file, so
 * a temporary file includes both. Include is the only place where ssh expands `~` to $HOME.
 */
export function selectConfigFile(environment: SshEnvironment): string[] {
  if (!hasOtherHome(environment)) return [];
  if (includingFile === undefined) {
    const folder = mkdtempSync(join(tmpdir(), 'lvsctl-config-'));
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
    includingFile = join(folder, 'ssh_config');
    writeFileSync(includingFile, `Include ~/.ssh/config\nInclude ${SYSTEM_CONFIG}\n`);
  }
  return ['-F', includingFile];
}
