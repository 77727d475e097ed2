/** Describes why a reachable director's agent gave no valid response. */
import { HostError } from '../host-failure.ts';

export function invalidResponse(director: string, why: string): HostError {
  const hint = 'The agent and lvsctl may have different versions. Run `lvsctl apply` to update the agent.';
  return new HostError(director, `invalid response from the agent: ${why}`, [hint]);
}

export function noResponse(director: string, afterMs: number): HostError {
  return new HostError(director, `the agent did not respond within ${afterMs / 1000} s`);
}

export function rejection(director: string, status: number, json: unknown): HostError {
  const why = (json as { readonly error?: unknown } | undefined)?.error;
  return new HostError(
    director,
    `the agent rejected the request (HTTP ${status})${typeof why === 'string' ? `: ${why}` : ''}`,
  );
}

/** An abort and an SSH error stay as they are. If the `stdio` program on the director has exited, its stderr tells why. */
export function toAgentFailure(director: string, error: unknown): Error {
  if (!(error instanceof Error)) return invalidResponse(director, String(error));
  const { code, facts } = error as { code?: unknown; facts?: { reason?: { kind?: string; stderr?: string } } };
  if (facts?.reason?.kind !== 'shell-ended') {
    if ('hints' in error || error.name === 'AbortError') return error;
    return invalidResponse(
      director,
      code === 'ECONNRESET' ? 'the connection closed before the response was complete' : error.message,
    );
  }
  const { stderr = '' } = facts.reason;
  if (/(stdio|lvs-agent).*(not found|no such file)/i.test(stderr) && !/stdio: connect/.test(stderr))
    return new HostError(director, 'the agent is not installed', ['Run `lvsctl apply` to install it.']);
  const hint = `On ${director}, run: systemctl status lvs-agent; journalctl -u lvs-agent`;
  return new HostError(director, `the agent is not running${stderr && ` (${stderr})`}`, [hint]);
}
