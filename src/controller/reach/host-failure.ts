/** Types and errors that describe why a host failed during a run. */

export interface HostFailure {
  readonly host: string;
  /**
   * The kind of failure:
   * - unreachable: no connection could be made.
   * - refused: the host key or the authentication was rejected.
   * - failed: an operation on the host failed.
   * - policy: the host is a director of another cluster.
   * - interrupted: the run was interrupted.
   */
  readonly kind: 'unreachable' | 'refused' | 'failed' | 'policy' | 'interrupted';
  /** One sentence that names the host and the cause. */
  readonly message: string;
  readonly hints: readonly string[];
}

/** Thrown when an operation fails on a host. `hints` suggest fixes, and `code` is the exit code. */
export class HostError extends Error {
  readonly code = 2;
  readonly hints: readonly string[];

  constructor(host: string, message: string, hints: readonly string[] = []) {
    super(`${host}: ${message}`);
    this.name = 'HostError';
    this.hints = hints;
  }
}

const EXIT_CODES = { unreachable: 4, refused: 7, failed: 2, policy: 3, interrupted: 130 } as const;

export class FatalHostError extends Error {
  readonly code: 2 | 3 | 4 | 7 | 130;
  readonly hints: readonly string[];

  constructor({ kind, message, hints }: HostFailure) {
    super(message);
    this.name = 'FatalHostError';
    this.code = EXIT_CODES[kind];
    this.hints = hints;
  }
}

/** The exit code in the error's `code` decides the kind (EXIT_CODES). Any other error is `failed`. */
export function toHostFailure(host: string, error: unknown): HostFailure {
  const { code, hints } = error as { readonly code?: unknown; readonly hints?: unknown };
  const message = error instanceof Error ? error.message : String(error);
  const kind = (Object.keys(EXIT_CODES) as HostFailure['kind'][]).find((name) => EXIT_CODES[name] === code) ?? 'failed';
  return { host, kind, message, hints: Array.isArray(hints) ? hints.map(String) : [] };
}

export function createHostFailure(host: string, message: string, hints: readonly string[] = []): HostFailure {
  return { host, kind: 'failed', message: `${host}: ${message}`, hints };
}

/** Joins the message and the hints to one line. */
export function formatWithHints({ message, hints }: Pick<HostFailure, 'message' | 'hints'>): string {
  return [message, ...hints].reduce((text, hint) => `${text.replace(/\.$/, '')}. ${hint}`);
}
