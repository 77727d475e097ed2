/**
 * Types that describe how an `lvs-agent ctl` command waits for its outcome after the agent has accepted the request.
 */
import type { AgentState } from '../../model/status/agent-state.ts';

export interface CtlResponse {
  readonly status: number;
  readonly text: string;
}

/**
 * The rules for waiting for an operation. The command polls the agent's state until `evaluate` returns a response. A
 * response with status 409 means that the operation did not succeed.
 */
export interface StateWatch {
  readonly pollMs: number;
  readonly evaluate: (state: AgentState, elapsedMs: number) => CtlResponse | null;
}
