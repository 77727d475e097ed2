/** `GET /v1/state/stream`: sends the full state once, then patches at the requested interval. */

import type { AgentState } from '../../model/status/agent-state.ts';
import { createPatch } from '../../model/status/json-patch.ts';
import type { StreamLine } from '../../model/status/state-stream.ts';
import type { Clock } from '../kernel/clock.ts';

/** The minimum, default and maximum interval between patches (the `every` query parameter). */
export const STREAM_INTERVAL_MS = { min: 250, default: 1_000, max: 60_000 } as const;

export interface StateStreamOptions {
  readonly clock: Clock;
  readonly read: () => AgentState;
  readonly everyMs: number;
  readonly write: (line: StreamLine) => void;
  /**
   * Returns true while the client has not read the previous line. A slow client therefore gets fewer, larger patches.
   */
  readonly isBehind: () => boolean;
}

/**
 * Writes the agent's full state once, and then writes the changes every `everyMs`.
 * @returns a function that stops the stream
 */
export function streamState({ clock, read, everyMs, write, isBehind }: StateStreamOptions): () => void {
  let lastSent = read();
  write({ schema: 1, everyMs, state: lastSent });
  let cancel = (): void => {};
  const schedule = (atMs: number): void => {
    cancel = clock.setTimer(atMs, () => {
      if (!isBehind()) {
        const state = read();
        const patch = createPatch(lastSent, state);
        lastSent = state;
        write({ patch: patch ?? {} });
      }
      schedule(Math.max(clock.now(), atMs + everyMs));
    });
  };
  schedule(clock.now() + everyMs);
  return () => cancel();
}
