/** The error type for connection failures. The messages are in failure-messages.ts. */

import type { ConnectionPhase, FailureDetails } from './failure-details.ts';
import { formatFailureMessage, getFailureHints } from './failure-messages.ts';

/**
 * Thrown if connecting to a host, logging in or running a command fails. `message` names the host and the cause, and
 * `hints` suggests fixes. `code` is the exit code to use if this is the only failure:
 * - 2: failure on the host
 * - 4: host unreachable
 * - 7: host key or authentication rejected
 * - 130: interrupted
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
