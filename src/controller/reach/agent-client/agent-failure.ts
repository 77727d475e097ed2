/** The error for a director that is reachable, but whose agent did not return a valid response. */

export type AgentFailureReason =
  | { readonly kind: 'not-running'; readonly why: string }
  | { readonly kind: 'not-installed' }
  | { readonly kind: 'timeout'; readonly afterMs: number }
  | { readonly kind: 'aborted' }
  | { readonly kind: 'malformed'; readonly why: string }
  | { readonly kind: 'too-large'; readonly limitBytes: number }
  | { readonly kind: 'refused'; readonly status: number; readonly why: string };

/**
 * An error in a request to a director's agent. `code` is the exit code: 2 if the agent failed, 130 if the request was
 * interrupted.
 */
export class AgentFailure extends Error {
  readonly director: string;
  readonly reason: AgentFailureReason;
  readonly code: 2 | 130;
  readonly hints: readonly string[];

  constructor(director: string, reason: AgentFailureReason, options?: ErrorOptions) {
    super(`${director}: ${formatReason(reason)}`, options);
    this.name = 'AgentFailure';
    this.director = director;
    this.reason = reason;
    this.code = reason.kind === 'aborted' ? 130 : 2;
    this.hints = getHints(director, reason);
  }
}

function formatReason(reason: AgentFailureReason): string {
  switch (reason.kind) {
    case 'not-running':
      return `the agent is not running${reason.why ? ` (${reason.why})` : ''}`;
    case 'not-installed':
      return 'the agent is not installed';
    case 'timeout':
      return `the agent did not respond within ${reason.afterMs / 1000} s`;
    case 'aborted':
      return 'interrupted';
    case 'malformed':
      return `invalid response from the agent: ${reason.why}`;
    case 'too-large':
      return `the agent's response is larger than ${reason.limitBytes} bytes`;
    case 'refused':
      return `the agent rejected the request (HTTP ${reason.status})${reason.why ? `: ${reason.why}` : ''}`;
  }
}

function getHints(director: string, { kind }: AgentFailureReason): readonly string[] {
  if (kind === 'not-installed') return ['Run `lvsctl apply` to install it.'];
  if (kind === 'not-running') return [`On ${director}, run: systemctl status lvs-agent; journalctl -u lvs-agent`];
  return kind === 'malformed'
    ? ['The agent and lvsctl may have different versions. Run `lvsctl apply` to update the agent.']
    : [];
}
