/** An agent's state as it changes, over one long answer. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import { applyStreamLine } from '../../../model/status/state-stream.ts';
import { AgentFailure } from './agent-failure.ts';
import type { AgentClient } from './client.ts';

export interface WatchOptions {
  /** 250 to 60000. */
  readonly everyMs: number;
  readonly signal: AbortSignal;
}

/**
 * A state each `everyMs`; what has not changed in it is the same object as before. Ends when the agent or the signal ends it.
 * @throws AgentFailure, also for a line that makes no state
 */
export async function* watchState(
  client: AgentClient,
  { everyMs, signal }: WatchOptions,
): AsyncGenerator<AgentState, void, undefined> {
  let state: AgentState | null = null;
  for await (const line of client.stream(`/v1/state/stream?every=${everyMs}`, { signal })) {
    try {
      state = applyStreamLine(state, line);
    } catch (error) {
      throw new AgentFailure(client.director, { kind: 'malformed', why: (error as Error).message }, { cause: error });
    }
    yield state;
  }
}
