/** Types that describe why a connection failed. Messages, hints and exit codes are derived from this description. */

/** What sshd sends instead of its version to an address that it refuses (OpenSSH 9.8, sshd.c). */
export const NOT_ALLOWED_ANSWER = 'Not allowed at this time';

export type ConnectionPhase = 'resolve' | 'connect' | 'hostkey' | 'auth' | 'become' | 'channel' | 'command' | 'lost';

/**
 * The reason why a connection failed. Each kind of reason has its own message, except `other`, which uses the message
 * of the underlying error.
 */
export type FailureReason =
  | { readonly kind: 'other' }
  | { readonly kind: 'timeout'; readonly afterMs: number }
  | { readonly kind: 'aborted' }
  | { readonly kind: 'refused' | 'no-route' | 'unknown-name' | 'not-ssh' | 'not-allowed' | 'closed' }
  | { readonly kind: 'proxy'; readonly command: string; readonly stderr: string }
  | { readonly kind: 'settings'; readonly why: string }
  | { readonly kind: 'algorithms' }
  | { readonly kind: 'no-way'; readonly through: string }
  | {
      readonly kind: 'hostkey-unknown';
      readonly fingerprint: string;
      readonly type: string;
      readonly lookup: string;
      readonly files: readonly string[];
      /** Whether known_hosts names a certificate authority for the host. */
      readonly hasAuthority?: boolean;
    }
  | {
      readonly kind: 'hostkey-changed';
      readonly fingerprint: string;
      readonly type: string;
      readonly lookup: string;
      readonly places: readonly string[];
    }
  | { readonly kind: 'hostkey-refused'; readonly why: string }
  | { readonly kind: 'hostkey-revoked'; readonly fingerprint: string; readonly place: string }
  | { readonly kind: 'auth-refused'; readonly user: string; readonly tried: readonly string[] }
  | { readonly kind: 'key-unusable'; readonly file: string; readonly why: string; readonly needsPassphrase?: true }
  | {
      readonly kind:
        | 'become-password'
        | 'become-password-refused'
        | 'become-forbidden'
        | 'become-tty'
        | 'become-missing';
    }
  | {
      readonly kind: 'shell-ended';
      readonly step: string | null;
      readonly exitCode: number | null;
      readonly stderr: string;
    }
  | { readonly kind: 'output-too-large'; readonly step: string; readonly limitBytes: number }
  | { readonly kind: 'upload'; readonly path: string; readonly stderr: string }
  | { readonly kind: 'file'; readonly file: string; readonly why: string };

export interface FailureDetails {
  readonly host: string;
  readonly isJumpHost?: boolean | undefined;
  /** The `address:port` that lvsctl connected to or tried to connect to. */
  readonly target: string;
  /** The privilege escalation method, such as sudo or doas, for use in messages. */
  readonly become?: string;
  readonly phase: ConnectionPhase;
  readonly reason: FailureReason;
  readonly cause?: unknown;
}
