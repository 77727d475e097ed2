/** The error type for connection failures. The messages are in failure-messages.ts. */
import { formatFailureMessage, getFailureHints } from './failure-messages.ts';

export type ConnectionPhase = 'resolve' | 'connect' | 'hostkey' | 'auth' | 'become' | 'channel' | 'command' | 'lost';

/** Each reason has its own message. For `other`, the message comes from the underlying error. */
export type FailureReason =
  | { readonly kind: 'other' }
  | { readonly kind: 'timeout'; readonly afterMs: number }
  | { readonly kind: 'aborted' }
  | { readonly kind: 'refused' | 'no-route' | 'unknown-name' | 'not-ssh' | 'closed' }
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
    }
  | {
      readonly kind: 'hostkey-changed';
      readonly fingerprint: string;
      readonly type: string;
      readonly lookup: string;
      readonly places: readonly string[];
    }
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
  | { readonly kind: 'upload'; readonly path: string; readonly stderr: string }
  | { readonly kind: 'file'; readonly file: string; readonly why: string };

export interface FailureDetails {
  readonly host: string;
  /** The `address:port` that was used. */
  readonly target: string;
  /** The `become` method, for use in messages. */
  readonly become?: string;
  readonly phase: ConnectionPhase;
  readonly reason: FailureReason;
  readonly cause?: unknown;
}

/**
 * Connecting to a host, logging in or running a command failed. `message` names the host and the cause, and `hints`
 * suggest fixes. `code` is the exit code if this is the only failure: 4 unreachable, 7 host key or authentication
 * rejected, 2 failure on the host, 130 interrupted.
 */
export class ConnectionFailure extends Error {
  readonly facts: FailureDetails;
  readonly code: 2 | 4 | 7 | 130;
  readonly hints: readonly string[];

  constructor(facts: FailureDetails) {
    super(formatFailureMessage(facts), { cause: facts.cause });
    this.name = 'ConnectionFailure';
    this.facts = facts;
    this.code = getExitCode(facts);
    this.hints = getFailureHints(facts);
  }

  get host(): string {
    return this.facts.host;
  }

  get phase(): ConnectionPhase {
    return this.facts.phase;
  }
}

function getExitCode({ phase, reason }: FailureDetails): 2 | 4 | 7 | 130 {
  if (reason.kind === 'aborted') return 130;
  if (phase === 'hostkey' || phase === 'auth' || phase === 'become') return 7;
  if (phase === 'resolve' || phase === 'connect') return 4;
  return 2;
}
