/** Types for hosts and inventories. Connection settings that are null are later filled in from ~/.ssh/config. */
import type { SecretSource } from '../../model/config/secret-source.ts';
import type { Groups } from './host-pattern.ts';
import type { Variable } from './parsed-inventory.ts';

export interface Host {
  readonly name: string;
  /** The address to connect to, also used for the lookup in ~/.ssh/config. Defaults to the host name. */
  readonly address: string;
  /** Whether the topology or the inventory sets `address`. */
  readonly hasExplicitAddress: boolean;
  /** Why the inventory's settings for this host cannot be used, or null if they can. */
  readonly unusable: string | null;
  readonly port: number | null;
  readonly user: string | null;
  /** The path of the private key file. A leading ~ is not expanded yet. */
  readonly identity: string | null;
  /** Login password (ansible_password). */
  readonly password: string | null;
  /** The proxy command, to be run by sh. Its tokens are not expanded yet. `none` overrides ssh_config. */
  readonly proxyCommand: string | null;
  /** Comma-separated jump hosts in connection order, each as [user@]host[:port]. `none` overrides ssh_config. */
  readonly jump: string | null;
  /** Paths of the known_hosts files; ~ is not expanded. Null selects the two default files. */
  readonly knownHostsFiles: readonly string[] | null;
  readonly hostKeyPolicy: 'strict' | 'accept-new' | 'off' | null;
  readonly identitiesOnly: boolean | null;
  /**
   * How to reach the host: `ssh2` uses the built-in SSH library, and `openssh` uses the system's ssh(1). `local` runs
   * commands without SSH, on the computer that runs lvsctl.
   */
  readonly transport: 'ssh2' | 'openssh' | 'local' | null;
  /** How to become root. Null means `none` if the user is root, otherwise `sudo`. */
  readonly become: 'none' | 'sudo' | 'doas' | null;
  /**
   * A text from the inventory, or a secret from the topology. A function stands for a template or an encrypted value,
   * and throws InventoryError if that cannot be read.
   */
  readonly becomePassword: string | SecretSource | (() => string | null) | null;
  /** The arguments for ssh(1) from the inventory that no other field holds. */
  readonly sshArguments: readonly string[];
  /**
   * The groups that the host belongs to: first the inventory groups, including `all`, then `directors`, `realservers`
   * and the topology's groups.
   */
  readonly groups: readonly string[];
}

export type ConnectionSettings = Partial<Omit<Host, 'name' | 'groups'>>;

/** A host of an inventory. `vars` and `definitions` read its variable files, and may throw InventoryError. */
export interface InventoryHost {
  readonly name: string;
  /** The values of the variables, with their templates. Reading an encrypted value may throw InventoryError too. */
  readonly vars: Readonly<Record<string, unknown>>;
  readonly definitions: ReadonlyMap<string, Variable>;
  /** The host's groups, ordered from `all` down to the most deeply nested group. */
  readonly groups: readonly string[];
}

export interface Inventory {
  readonly file: string;
  readonly hosts: readonly InventoryHost[];
  /**
   * All groups of the inventory, including `all` and `ungrouped`. Each group lists its hosts in the same order as
   * Ansible.
   */
  readonly groups: Groups;
  /** Returns the first file that lists a host. */
  readonly findSource: (host: string) => string | undefined;
  /**
   * Returns the value of a variable of a host. The loader returns it as written; a caller that has a template engine
   * replaces this function.
   * @throws InventoryError
   */
  readonly evaluate: (host: InventoryHost, name: string) => unknown;
}
