/**
 * Assembles step results from a script's stdout and stderr. A step is complete when its end marker has arrived on both
 * streams. One stream may be far ahead of the other. Output beyond the per-step limit is dropped, and the result is
 * marked as truncated and says so in its stderr.
 */

import { formatByteLimit, INPUT_LIMITS } from '../../../model/input-limits.ts';
import { type Frame, FrameReader } from './output-marker-parser.ts';
import type { ScriptResult, Step, StepResult } from './script-step-types.ts';

/**
 * The size limit for output that belongs to no step. The limit is large enough for the error message that a shell
 * prints when it exits.
 */
const MAX_STRAY_OUTPUT_BYTES = 4096;

export interface OutputLimits {
  /** The maximum number of stdout bytes kept per step. */
  readonly stdoutBytes?: number;
  /**
   * The maximum number of stderr bytes kept per step.
   * @default 64 KiB
   */
  readonly stderrBytes?: number;
}

interface StepExit {
  readonly exitCode: number;
  readonly command: number | null;
}

interface StreamState {
  readonly reader: FrameReader;
  readonly limit: number;
  /** The output of each step that has begun on this stream. */
  readonly outputs: OutputBuffer[];
  readonly exits: StepExit[];
  open: boolean;
  done: boolean;
  /** Output outside any step, such as the shell's own error messages. */
  readonly strayOutput: OutputBuffer;
}

interface OutputBuffer {
  readonly chunks: Uint8Array[];
  bytes: number;
  truncated: boolean;
}

export class Transcript {
  readonly #steps: readonly Step[];
  readonly #results: StepResult[] = [];
  #oversizedStep: string | null = null;
  readonly #out: StreamState;
  readonly #err: StreamState;

  constructor(steps: readonly Step[], nonce: string, limits: OutputLimits = {}) {
    this.#steps = steps;
    this.#out = createStreamState(nonce, limits.stdoutBytes ?? INPUT_LIMITS.hostOutputBytes);
    this.#err = createStreamState(nonce, limits.stderrBytes ?? 64 * 1024);
  }

  push(stream: 'stdout' | 'stderr', chunk: Uint8Array): StepResult[] {
    const target = stream === 'stdout' ? this.#out : this.#err;
    for (const frame of target.reader.push(chunk)) applyFrame(target, frame, this.#steps.length);
    const before = this.#results.length;
    while (this.#completeNext());
    return this.#results.slice(before);
  }

  /** Whether the script's end marker has arrived on both streams. */
  get done(): boolean {
    return this.#out.done && this.#err.done;
  }

  /** The name of the first step whose stdout exceeded the limit, or null. */
  get oversizedStep(): string | null {
    return this.#oversizedStep;
  }

  result(): ScriptResult {
    const last = this.#results.at(-1);
    return { steps: this.#results, failed: last !== undefined && last.exitCode !== 0 ? last : null };
  }

  /**
   * Returns the name and the stderr output of the step that was running when the shell exited. Both are used in the
   * error message.
   */
  interrupted(): { readonly step: string | null; readonly stderr: string } {
    const running = Math.max(this.#out.outputs.length, this.#err.outputs.length) - 1;
    const open = running >= this.#results.length;
    const current = this.#err.outputs[running];
    const buffered = new TextDecoder().decode(this.#err.reader.takeBuffered());
    return {
      step: open ? (this.#steps[running]?.name ?? null) : null,
      stderr:
        (current !== undefined && open ? decodeBuffer(current) : '') + decodeBuffer(this.#err.strayOutput) + buffered,
    };
  }

  #completeNext(): boolean {
    const index = this.#results.length;
    const exit = this.#out.exits[index];
    const step = this.#steps[index];
    const stdout = this.#out.outputs[index];
    const stderr = this.#err.outputs[index];
    if (!exit || !this.#err.exits[index] || !step || !stdout || !stderr) return false;
    if (stdout.truncated) this.#oversizedStep ??= step.name;
    const notes = [describeCut('stderr', stderr), describeCut('stdout', stdout)].join('');
    this.#results.push({
      name: step.name,
      exitCode: exit.exitCode,
      failedCommand: exit.exitCode === 0 || 'text' in step ? null : exit.command,
      stdout: decodeBuffer(stdout),
      stderr: `${decodeBuffer(stderr)}${notes}`,
      truncated: stdout.truncated || stderr.truncated,
    });
    // Free the raw bytes after decoding, so that a long script does not keep its output twice.
    stdout.chunks.length = 0;
    stderr.chunks.length = 0;
    return true;
  }
}

function describeCut(stream: string, { truncated, bytes }: OutputBuffer): string {
  return truncated ? `\nlvsctl: ${stream} was cut at ${formatByteLimit(bytes)}, which is the limit\n` : '';
}

function createStreamState(nonce: string, limit: number): StreamState {
  return {
    reader: new FrameReader(nonce),
    limit,
    outputs: [],
    exits: [],
    open: false,
    done: false,
    strayOutput: createBuffer(),
  };
}

/**
 * Records one piece of a script's stdout or stderr: a marker line for the start or end of a step, or the output in
 * between. Markers that arrive out of order are ignored. They can only be forgeries, by a process that has read the
 * markers' random nonce from the shell's memory.
 */
function applyFrame(target: StreamState, frame: Frame, stepCount: number): void {
  switch (frame.kind) {
    case 'begin':
      if (target.done || target.open || frame.step !== target.outputs.length || frame.step >= stepCount) return;
      target.open = true;
      target.outputs.push(createBuffer());
      return;
    case 'end':
      if (!target.open || frame.step !== target.outputs.length - 1) return;
      target.open = false;
      target.exits.push({ exitCode: frame.exitCode, command: frame.command });
      return;
    case 'done':
      target.done = !target.open;
      return;
    case 'data': {
      const current = target.open ? target.outputs.at(-1) : undefined;
      if (current === undefined) appendUpToLimit(target.strayOutput, frame.bytes, MAX_STRAY_OUTPUT_BYTES);
      else appendUpToLimit(current, frame.bytes, target.limit);
    }
  }
}

function createBuffer(): OutputBuffer {
  return { chunks: [], bytes: 0, truncated: false };
}

function appendUpToLimit(target: OutputBuffer, bytes: Uint8Array, limit: number): void {
  const remaining = limit - target.bytes;
  const kept = bytes.length > remaining ? bytes.slice(0, remaining) : bytes;
  target.truncated ||= kept.length < bytes.length;
  if (kept.length === 0) return;
  target.chunks.push(kept);
  target.bytes += kept.length;
}

function decodeBuffer(from: OutputBuffer): string {
  const decoder = new TextDecoder();
  return from.chunks.map((chunk) => decoder.decode(chunk, { stream: true })).join('') + decoder.decode();
}
