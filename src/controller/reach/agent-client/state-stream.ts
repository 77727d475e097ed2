/** Receives continuous updates of an agent's state through one long-lived HTTP response. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import { applyStreamLine } from '../../../model/status/state-stream.ts';
import { AgentFailure } from './agent-failure.ts';
import type { AgentClient } from './client.ts';

export interface WatchOptions {
  /** The update interval in milliseconds, from 250 to 60000. */
  readonly everyMs: number;
  readonly signal: AbortSignal;
}

/**
 * Yields the agent's state every `everyMs` milliseconds, until the agent ends the stream or the signal aborts. Parts of
 * the state that did not change are the same objects as in the previous state.
 * @throws AgentFailure if the stream fails or a line does not produce a valid state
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
