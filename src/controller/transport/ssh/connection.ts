/**
 * The interface between the controller and SSH. A connection runs scripts, uploads files and opens streams. Every wait
 * ends on a timeout or an abort signal, and every failure is a ConnectionFailure.
 */
import type { Duplex, Readable } from 'node:stream';
import type { ScriptResult, Step, StepResult } from '../shell/step.ts';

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
  /** Socket of the SSH agent, or null. */
  readonly agentSocket: string | null;
  /** The login password, or null. Only the inventory can set it. */
  readonly password: string | null;
  /** A command run by /bin/sh whose stdin and stdout carry the connection. Its % tokens are already expanded. */
  readonly proxyCommand: string | null;
  /** Jump hosts, in connection order. */
  readonly jumps: readonly HostConnection[];
  readonly knownHostsFiles: readonly string[];
  /** The name looked up in the known_hosts files (ssh_config HostKeyAlias, else the address). */
  readonly hostKeyName: string;
  readonly hostKeyPolicy: HostKeyPolicy;
  /** Set for the local machine, where programs are started directly without SSH. */
  readonly isLocal?: boolean;
  /** If set, the system's ssh(1) is run with these arguments instead of the ssh2 library. */
  readonly openssh?: readonly string[];
  readonly become: 'none' | 'sudo' | 'doas';
  readonly becomePassword: string | null;
}

/**
 * `strict` accepts only known keys. `accept-new` saves unknown keys but rejects changed ones. `off` accepts any key.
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
  /** @default 600000 */
  readonly timeoutMs?: number;
  /** Exact length in bytes. An incomplete file is removed. */
  readonly size: number;
  /** @default 0o600 */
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
   * Writes a file as root. After any failure, including a lost connection, nothing is left at `path`. The write is not
   * atomic: upload to a temporary name, then verify and rename it with a script.
   */
  upload(path: string, source: Buffer | Readable, options: UploadOptions): Promise<void>;
  /**
   * Runs a program and returns its stdin and stdout as a stream. If the program fails, the stream emits an error with
   * its stderr.
   */
  open(argv: readonly string[], options?: OpenOptions): Promise<Duplex>;
  /** Closes the connection. Safe to call twice. */
  close(): Promise<void>;
}

export type Connect = (host: HostConnection, options?: ConnectOptions) => Promise<Connection>;
