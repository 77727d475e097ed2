/**
 * The interface between the controller and SSH. A connection runs scripts, uploads files and opens streams. Every wait
 * ends on a timeout or an abort signal, and every failure is a ConnectionFailure.
 */
import type { Duplex, Readable } from 'node:stream';
import type { ScriptResult, Step, StepResult } from '../shell/script-step-types.ts';

/**
 * A host's connection settings from the inventory and the topology. ssh_config is applied when a connection is opened,
 * so a host that a run does not use costs nothing. null and undefined mean not set. Paths may start with `~/`.
 */
export interface HostConnection {
  /** The host name used in messages. Without `address`, it is also looked up in ssh_config. */
  readonly name: string;
  /** The explicitly configured destination. It is resolved as in `ssh ADDRESS`. */
  readonly address?: string | null | undefined;
  /** The host's address in the topology, used if there is no `address` and no HostName in ssh_config. */
  readonly fallbackAddress?: string | null | undefined;
  readonly port?: number | null | undefined;
  readonly user?: string | null | undefined;
  /** Returns the login user from ssh_config, for a caller that needs it before connecting. The call blocks. */
  readonly lookUpUser?: () => string;
  readonly identity?: string | null | undefined;
  readonly identitiesOnly?: boolean | null | undefined;
  readonly password?: string | null | undefined;
  /** The ProxyCommand, as in ssh_config. `none` disables a proxy from ssh_config. */
  readonly proxyCommand?: string | null | undefined;
  /** The jump hosts as `[user@]host[:port]`, separated by commas. `none` disables a proxy from ssh_config. */
  readonly jump?: string | null | undefined;
  readonly knownHostsFiles?: readonly string[] | null | undefined;
  readonly hostKeyPolicy?: HostKeyPolicy | null | undefined;
  /** Further options of ssh(1), such as `-o HostKeyAlias=lb1`. The other settings take precedence. */
  readonly sshArguments?: readonly string[] | null | undefined;
  /**
   * The SSH client: the ssh2 library or the system's ssh(1). `local` runs commands on this machine without SSH.
   * @default ssh2, or openssh if the login needs something that ssh2 lacks
   */
  readonly transport?: 'ssh2' | 'openssh' | 'local' | null | undefined;
  /**
   * The method for running commands as root.
   * @default sudo, or none if the login user is root
   */
  readonly become?: 'none' | 'sudo' | 'doas' | null | undefined;
  /** Returns the password for sudo or doas. It is called only if the login needs one of them. */
  readonly readBecomePassword?: () => Promise<string | null>;
  /** True for an unmanaged realserver. Every attempt to connect to it fails without any network traffic. */
  readonly isUnmanaged?: boolean;
  /** A fault in the host's inventory variables. Every attempt to connect to the host fails with this text. */
  readonly unusable?: string | null | undefined;
}

/** The final connection settings of a host, with ssh_config and OpenSSH's defaults applied. */
export interface ResolvedHost extends HostConnection {
  /** The DNS name or IP address to connect to. */
  readonly address: string;
  readonly port: number;
  readonly user: string;
  /** Private key files, in the order in which they are tried. */
  readonly identities: readonly string[];
  /** Whether to offer only the SSH agent keys that match `identities` (ssh_config IdentitiesOnly). */
  readonly identitiesOnly: boolean;
  /** The path of the SSH agent's socket, or null if no SSH agent is used. */
  readonly agentSocket: string | null;
  /** The login password, or null if there is none. A password can be set only in the inventory. */
  readonly password: string | null;
  /**
   * The ProxyCommand, or null if there is none. It is run by /bin/sh, and its stdin and stdout carry the SSH
   * connection. Its % tokens are already expanded.
   */
  readonly proxyCommand: string | null;
  /** Jump hosts, in connection order. */
  readonly jumps: readonly ResolvedHost[];
  readonly knownHostsFiles: readonly string[];
  /**
   * The name that is looked up in the known_hosts files. It is the HostKeyAlias if one is set. Otherwise it is the
   * address, written as `[address]:port` if the port is not 22.
   */
  readonly hostKeyName: string;
  readonly hostKeyPolicy: HostKeyPolicy;
  /** True if the host is the local machine, where programs are started directly without SSH. */
  readonly isLocal?: boolean;
  /** Set if the connection only leads to another host. */
  readonly isJumpHost?: boolean;
  /** The algorithms that ssh_config allows, as patterns. Without a list, ssh2 offers its default algorithms. */
  readonly algorithms?: Readonly<Partial<Record<'kex' | 'cipher' | 'hmac' | 'serverHostKey', readonly string[]>>>;
  /** ConnectTimeout in ssh_config. */
  readonly connectTimeoutMs?: number;
  /** How ssh(1) reaches this host. Absent if ssh(1) is not installed. */
  readonly systemSsh?: SystemSsh;
  readonly become: 'none' | 'sudo' | 'doas';
  readonly becomePassword: string | null;
  /** Why the password could not be read. It is reported only if sudo or doas asks for one. */
  readonly becomePasswordError?: string;
  /** Wraps each start of a program that may send `becomePassword`, so that a rejected one is not sent again. */
  readonly guardBecome?: <Result>(start: () => Promise<Result>) => Promise<Result>;
}

export interface SystemSsh {
  /** The options that express the explicit settings, without those for jump hosts and connection sharing. */
  readonly options: readonly string[];
  /** The name that ssh looks up in ssh_config. */
  readonly destination: string;
  /** The socket of the user's own shared connection (ControlPath), which may not be open. */
  readonly controlPath: string | null;
  /** Whether ssh_config sets something that ssh2 cannot do. */
  readonly isRequired: boolean;
}

/**
 * How host keys are verified. `strict` accepts only known keys. `accept-new` saves unknown keys but rejects changed
 * keys. `off` accepts any key.
 */
export type HostKeyPolicy = 'strict' | 'accept-new' | 'off';

export interface ConnectOptions {
  readonly signal?: AbortSignal;
  /**
   * The timeout for connecting and authentication.
   * @default 20000, or a longer ConnectTimeout from ssh_config
   */
  readonly connectTimeoutMs?: number;
  /** Set if the caller itself checks which cluster a director serves, before it changes anything. */
  readonly skipsOwnerCheck?: true;
}

export interface RunOptions {
  readonly signal?: AbortSignal;
  /**
   * The timeout for the whole script. After a timeout the shell's state is unknown, so the connection cannot be reused.
   * @default 120000
   */
  readonly timeoutMs?: number;
  /**
   * Set if the script runs a user's commands, or if the caller checks `truncated`. Long output is then cut. Otherwise it
   * is an error, because a part of a host's answer would be taken for the whole.
   */
  readonly cutsOutput?: true;
  /** Called as each step ends. */
  readonly onStep?: (result: StepResult, index: number) => void;
}

export interface OpenOptions {
  readonly signal?: AbortSignal;
  /**
   * The timeout for starting the program.
   * @default 15000
   */
  readonly timeoutMs?: number;
  /** Whether to run the program as root, using the host's `become` method. @default true */
  readonly become?: boolean;
}

export interface UploadOptions {
  readonly signal?: AbortSignal;
  /**
   * The timeout for the upload.
   * @default 600000
   */
  readonly timeoutMs?: number;
  /** The exact size of the file in bytes. If the upload is incomplete, the file is removed from the host. */
  readonly size: number;
  /**
   * The permission bits of the uploaded file.
   * @default 0o600
   */
  readonly mode?: number;
  /** Called with the number of bytes sent so far. */
  readonly onProgress?: (sentBytes: number) => void;
}

export interface Connection {
  readonly host: HostConnection;
  /**
   * Runs steps in the persistent root shell. A failed step is reported in the result and does not throw.
   * @throws ConnectionFailure if the host, the connection or the shell fails
   */
  runScript(steps: readonly Step[], options?: RunOptions): Promise<ScriptResult>;
  /**
   * Uploads a file to `path` as root. After any failure, including a lost connection, the incomplete file is removed.
   * The write is not atomic, so callers should upload to a temporary name and then verify and rename the file with a
   * script.
   */
  upload(path: string, source: Buffer | Readable, options: UploadOptions): Promise<void>;
  /**
   * Runs a program and returns its stdin and stdout as a stream. If the program fails, the stream emits an error that
   * contains the program's stderr output.
   */
  open(argv: readonly string[], options?: OpenOptions): Promise<Duplex>;
  /** Closes the connection. Safe to call twice. */
  close(): Promise<void>;
}

export type Connect = (host: HostConnection, options?: ConnectOptions) => Promise<Connection>;
