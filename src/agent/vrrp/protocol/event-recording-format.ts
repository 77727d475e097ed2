/**
 * The format of the files that record the events of the VRRP state machine. There is one JSON object per line. The
 * initial state comes first. Each event follows, with its monotonic time and the actions (effects) that it caused. The
 * final state comes last. Replaying the events through stepRouter produces the same actions. A conformance test case
 * stores the same data, split into input.jsonl and output.jsonl. Does no I/O.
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

/** The last line of the file. It is missing if the process crashed or the disk failed. */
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

/** Names of the fields that contain passwords and keys in instance settings and advertisements. */
const SECRET_KEYS: ReadonlySet<string> = new Set(['password', 'pass', 'key', 'secret', 'data']);

/**
 * Returns a serializer that replaces each distinct secret with `masked-1`, `masked-2` and so on. The VRRP state machine
 * only compares secrets for equality, so the recorded events can still be replayed.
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
