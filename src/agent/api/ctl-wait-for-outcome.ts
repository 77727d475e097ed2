/** How an `lvs-agent ctl` command waits for its outcome after the agent has accepted the request. */
import type { AgentState } from '../../model/status/agent-state.ts';

export interface CtlResponse {
  readonly status: number;
  readonly text: string;
}

/** Polls the agent's state until `evaluate` returns a response. Status 409 means that the operation did not succeed. */
export interface StateWatch {
  readonly pollMs: number;
  readonly evaluate: (state: AgentState, elapsedMs: number) => CtlResponse | null;
}
