/** What the system's ssh(1) is told where it carries the connection: what is written for the host; the rest it finds itself. */
import type { HostSettings } from './resolve-host.ts';

/**
 * The destination comes last, under the name that ssh_config knows it by.
 * @param path expands `~/`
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
    // The first one said holds: one of the two puts the other of ssh_config out of force.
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
