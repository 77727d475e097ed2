/** Reads the local settings that every connection uses: home folder, user name, SSH agent socket and ssh_config. */
import { existsSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import type { SshEnvironment } from './resolve-host.ts';
import { readSshConfig } from './ssh-config.ts';

export function readSshEnvironment(): SshEnvironment {
  const home = homedir();
  return {
    sshConfig: readSshConfig(home),
    home,
    exists: existsSync,
    localUser: userInfo().username,
    agentSocket: process.env['SSH_AUTH_SOCK'] || null,
  };
}
