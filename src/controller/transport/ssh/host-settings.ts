/** A host's connection settings from the topology and the inventory, before ssh_config is applied. */
import type { HostKeyPolicy } from './connection.ts';

/** Settings from the inventory and the topology. null and undefined mean not set. Paths may start with `~/`. */
export interface HostSettings {
  readonly name: string;
  /**
   * The explicitly configured SSH address of the host. If set, this exact value is used to look up the host in
   * ssh_config.
   */
  readonly address?: string | null | undefined;
  /** The host's address in the topology, used if there is no `address` and no HostName in ssh_config. */
  readonly fallbackAddress?: string | null | undefined;
  readonly port?: number | null | undefined;
  readonly user?: string | null | undefined;
  readonly identity?: string | null | undefined;
  readonly identitiesOnly?: boolean | null | undefined;
  readonly password?: string | null | undefined;
  /**
   * The ProxyCommand, as in ssh_config, with the tokens %h %p %r %n %%. `none` disables a ProxyCommand from ssh_config.
   */
  readonly proxyCommand?: string | null | undefined;
  /** The jump hosts as `[user@]host[:port]`, separated by commas. `none` disables a ProxyJump from ssh_config. */
  readonly jump?: string | null | undefined;
  readonly knownHostsFiles?: readonly string[] | null | undefined;
  readonly hostKeyAlias?: string | null | undefined;
  readonly hostKeyPolicy?: HostKeyPolicy | null | undefined;
  /**
   * The SSH client: the ssh2 library or the system's ssh(1). `local` runs commands on this machine without SSH.
   * @default ssh2, or openssh if a certificate is configured
   */
  readonly transport?: 'ssh2' | 'openssh' | 'local' | null | undefined;
  /**
   * The method for running commands as root.
   * @default sudo, or none if the login user is root
   */
  readonly become?: 'none' | 'sudo' | 'doas' | null | undefined;
  readonly becomePassword?: string | null | undefined;
}
