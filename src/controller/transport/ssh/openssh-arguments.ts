/**
 * Builds the arguments for the system's ssh(1) from a host's explicit settings. ssh reads all other settings from
 * ssh_config.
 */
import type { HostSettings } from './host-settings.ts';

/**
 * Builds the arguments for ssh(1). The last argument is the destination, which is the host name that ssh looks up in
 * ssh_config.
 * @param expandPath - expands `~/` in a path
 */
export function buildOpenSshArguments(
  settings: HostSettings,
  hostName: string,
  expandPath: (text: string) => string,
): string[] {
  const { name, address, port, user, identity, identitiesOnly, proxyCommand, jump } = settings;
  const { knownHostsFiles, hostKeyAlias, hostKeyPolicy } = settings;
  const options: Readonly<Record<string, string | number | null | undefined>> = {
    HostName: hostName,
    Port: port,
    User: user,
    IdentityFile: identity && expandPath(identity),
    IdentitiesOnly: identitiesOnly == null ? null : identitiesOnly ? 'yes' : 'no',
    // ssh uses the first of ProxyCommand and ProxyJump that it finds. Setting either option here therefore overrides
    // both options in ssh_config.
    ProxyCommand: jump ? null : proxyCommand,
    ProxyJump: jump,
    UserKnownHostsFile: knownHostsFiles?.map(expandPath).join(' '),
    HostKeyAlias: hostKeyAlias,
    StrictHostKeyChecking: hostKeyPolicy && { strict: 'yes', 'accept-new': 'accept-new', off: 'no' }[hostKeyPolicy],
    ServerAliveInterval: 5,
    ServerAliveCountMax: 4,
  };
  const args = Object.entries(options).flatMap(([keyword, value]) =>
    value === null || value === undefined || value === '' ? [] : ['-o', `${keyword}=${value}`],
  );
  return [...args, '--', address ?? name];
}
