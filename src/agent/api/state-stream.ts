/** `GET /v1/state/stream`: the state once, then what has changed in it, as often as asked for. */

import type { AgentState } from '../../model/status/agent-state.ts';
import { createPatch } from '../../model/status/json-patch.ts';
import type { StreamLine } from '../../model/status/state-stream.ts';
import type { Clock } from '../kernel/clock.ts';

/** How often may be asked for, ms. */
export const STREAM_INTERVAL_MS = { min: 250, usual: 1_000, max: 60_000 } as const;

export interface StateStreamOptions {
  readonly clock: Clock;
  readonly read: () => AgentState;
  readonly everyMs: number;
  readonly write: (line: StreamLine) => void;
  /** What was written has not been taken yet: it gets fewer lines, each with more in it. */
  readonly isBehind: () => boolean;
}

/** @returns ends it */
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
