/**
 * The file format of a router recording, with one JSON object per line: the initial state, each event with its
 * monotonic time and effects, and the final state. Replaying the events through stepRouter produces the same effects. A
 * conformance case stores the same steps, split into input.jsonl and output.jsonl. Pure.
 */
import type { Effect } from './instance-state.ts';
import type { Router, RouterEvent } from './router-state.ts';

export type RecordingLine = RecordingStart | RecordedStep | RecordingEnd;

export interface RecordingStart {
  readonly type: 'start';
  readonly format: 1;
  readonly atMs: number;
  readonly router: Router;
}

export interface RecordedStep {
  readonly type: 'step';
  readonly atMs: number;
  readonly event: RouterEvent;
  readonly effects: readonly Effect[];
}

/** This line is missing if the process crashed or the disk failed. */
export interface RecordingEnd {
  readonly type: 'end';
  readonly atMs: number;
  /**
   * `asked`: stopped on request. `stopped`: the process exited. `full`: size limit reached. `behind`: the disk was too
   * slow.
   */
  readonly reason: 'asked' | 'stopped' | 'full' | 'behind';
  readonly router: Router;
}

/** Names of the fields that hold passwords and keys in setups and advertisements. */
const SECRET_KEYS: ReadonlySet<string> = new Set(['password', 'pass', 'key', 'secret', 'data']);

/**
 * Returns a serializer that replaces each distinct secret with `masked-1`, `masked-2` and so on. The router only
 * compares secrets for equality, so a masked recording still replays.
 */
export function createRecordingSerializer(): (line: RecordingLine) => string {
  const masks = new Map<string, string>();
  const mask = (secret: string): string => {
    const known = masks.get(secret) ?? `masked-${masks.size + 1}`;
    masks.set(secret, known);
    return known;
  };
  const replacer = (key: string, value: unknown): unknown =>
    typeof value === 'string' && value !== '' && SECRET_KEYS.has(key) ? mask(value) : value;
  return (line) => `${JSON.stringify(line, replacer)}\n`;
}
