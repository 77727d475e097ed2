/** Builds the connection settings for the computer on which lvsctl runs. No SSH login is needed there. */
import type { HostConnection } from './connection.ts';

interface LocalHostSettings {
  readonly name: string;
  readonly become?: HostConnection['become'] | null | undefined;
  readonly becomePassword?: string | null | undefined;
}

/**
 * Builds the connection settings for the local machine.
 * @param localUser - the user that runs lvsctl
 */
export function createLocalHost(
  { name, become, becomePassword }: LocalHostSettings,
  localUser: string,
): HostConnection {
  return {
    name,
    address: '127.0.0.1',
    port: 22,
    user: localUser,
    isLocal: true,
    identities: [],
    identitiesOnly: false,
    agentSocket: null,
    password: null,
    proxyCommand: null,
    jumps: [],
    knownHostsFiles: [],
    hostKeyName: name,
    hostKeyPolicy: 'strict',
    become: localUser === 'root' ? 'none' : (become ?? 'sudo'),
    becomePassword: becomePassword ?? null,
  };
}
