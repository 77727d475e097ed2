/** Reads recordings of the VRRP process and replays them through the pure router. */

import type {
  RecordedStep,
  RecordingEnd,
  RecordingLine,
  RecordingStart,
} from '../../../../src/agent/vrrp/protocol/event-recording-format.ts';
import { updateWording } from './legacy-wording.ts';
import { stepRouter } from './step-router.ts';

export interface Recording {
  readonly start: RecordingStart;
  readonly steps: readonly RecordedStep[];
  /** Undefined if the process crashed. */
  readonly end: RecordingEnd | undefined;
}

/**
 * Ignores an incomplete last line, and translates the texts of older releases to the current wording.
 * @throws if the text is not a recording
 */
export function readRecording(text: string): Recording {
  const whole = text.slice(0, text.lastIndexOf('\n') + 1).trimEnd();
  const lines = whole.split('\n').map((line) => JSON.parse(updateWording(line)) as RecordingLine);
  const [start] = lines;
  if (start?.type !== 'start' || start.format !== 1) throw new Error('not a recording, or its format is unknown');
  const steps = lines.filter((line) => line.type === 'step');
  return { start, steps, end: lines.find((line) => line.type === 'end') };
}

/** Replays a recording and returns the first step whose result differs from it, or undefined if all match exactly. */
export function findFirstDifference({
  start,
  steps,
  end,
}: Recording): { readonly step: number; readonly recorded: string; readonly replayed: string } | undefined {
  let router = start.router;
  for (const [index, { event, atMs, effects }] of steps.entries()) {
    const stepped = stepRouter(router, event, atMs);
    const [recorded, replayed] = [JSON.stringify(effects), JSON.stringify(stepped.effects)];
    if (recorded !== replayed) return { step: index, recorded, replayed };
    router = stepped.router;
  }
  if (end === undefined) return undefined;
  const [recorded, replayed] = [JSON.stringify(end.router), JSON.stringify(router)];
  return recorded === replayed ? undefined : { step: steps.length, recorded, replayed };
}
