/**
 * The interface between the controller and SSH. A connection runs scripts, uploads files and opens streams. Every wait
 * ends on a timeout or an abort signal, and every failure is a ConnectionFailure.
 */
import type { Duplex, Readable } from 'node:stream';
import type { ScriptResult, Step, StepResult } from '../shell/script-step-types.ts';

/** The connection settings of one host, built by resolveHost from the inventory, the topology and ssh_config. */
export interface HostConnection {
  /** The host name used in messages. */
  readonly name: string;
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
  readonly jumps: readonly HostConnection[];
  readonly knownHostsFiles: readonly string[];
  /**
   * The name that is looked up in the known_hosts files. It is the HostKeyAlias if one is set. Otherwise it is the
   * address, written as `[address]:port` if the port is not 22.
   */
  readonly hostKeyName: string;
  readonly hostKeyPolicy: HostKeyPolicy;
  /** True if the host is the local machine, where programs are started directly without SSH. */
  readonly isLocal?: boolean;
  /** True for an unmanaged realserver. Every attempt to connect to it fails without any network traffic. */
  readonly isUnmanaged?: boolean;
  /** The arguments for the system's ssh(1). If this field is set, ssh(1) is used instead of the ssh2 library. */
  readonly openssh?: readonly string[];
  readonly become: 'none' | 'sudo' | 'doas';
  readonly becomePassword: string | null;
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
   * @default 20000
   */
  readonly connectTimeoutMs?: number;
}

export interface RunOptions {
  readonly signal?: AbortSignal;
  /**
   * The timeout for the whole script. After a timeout the shell's state is unknown, so the connection cannot be reused.
   * @default 120000
   */
  readonly timeoutMs?: number;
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
