/**
 * Types that describe how an `lvs-agent ctl` command waits for its outcome after the agent has accepted the request.
 */
import type { AgentState } from '../../model/status/agent-state.ts';

export interface CtlResponse {
  readonly status: number;
  readonly text: string;
}

/**
 * How `lvs-agent ctl` waits for a drain or a failover. The command polls the agent's state until `evaluate` returns a
 * response. HTTP status 409 in that response means that the drain or failover did not succeed.
 */
export interface StateWatch {
  readonly pollMs: number;
  readonly evaluate: (state: AgentState, elapsedMs: number) => CtlResponse | null;
}
