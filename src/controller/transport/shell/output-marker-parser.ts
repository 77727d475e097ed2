/**
 * Incrementally splits one output stream of a script into frames and the data between them. A frame is a marker line
 * that the script prints at the start or end of a step. Chunks may be split at any byte. A malformed frame, or a frame
 * with the wrong nonce, is treated as data. The buffer never holds more than the length of one frame.
 *
 * Frame format: RS (0x1e), nonce, kind, step number, exit status, command number, newline. The kind is B (step begins),
 * E (step ends) or Z (script ends).
 */

export type Frame =
  | { readonly kind: 'data'; readonly bytes: Uint8Array }
  | { readonly kind: 'begin'; readonly step: number }
  | { readonly kind: 'end'; readonly step: number; readonly exitCode: number; readonly command: number | null }
  | { readonly kind: 'done' };

const RECORD_SEPARATOR = 0x1e;
const NEWLINE = 0x0a;

/**
 * The size limit for a frame (the marker line before or after a step). A valid frame needs at most 68 bytes: the RS
 * character, a 32-digit nonce, the kind, three numbers of up to 9 digits, spaces and a newline.
 */
const MAX_FRAME_BYTES = 80;

const FRAME_PATTERN = /^(?:B (\d{1,9}) - -|E (\d{1,9}) (\d{1,3}) (-|\d{1,9})|(Z) - - -)$/;

export class FrameReader {
  #buffered: Uint8Array = new Uint8Array(0);
  readonly #prefix: Uint8Array;

  constructor(nonce: string) {
    this.#prefix = new TextEncoder().encode(`\x1e${nonce} `);
  }

  /** Adds a chunk of output and returns, in order, the frames (step marker lines) that the chunk completes. */
  push(chunk: Uint8Array): Frame[] {
    const bytes = this.#buffered.length === 0 ? chunk : concatBytes(this.#buffered, chunk);
    const frames: Frame[] = [];
    let start = 0;
    let search = 0;
    for (;;) {
      const mark = bytes.indexOf(RECORD_SEPARATOR, search);
      if (mark === -1) break;
      const found = this.#parseFrameAt(bytes, mark);
      if (found === 'unfinished') {
        pushData(frames, bytes, start, mark);
        this.#buffered = bytes.slice(mark);
        return frames;
      }
      search = mark + 1;
      if (found === 'none') continue;
      pushData(frames, bytes, start, mark);
      frames.push(found.frame);
      start = found.end;
      search = found.end;
    }
    pushData(frames, bytes, start, bytes.length);
    this.#buffered = new Uint8Array(0);
    return frames;
  }

  /**
   * Returns and clears the bytes that were buffered because they might start a step marker line. Call this method at
   * the end of the stream, when these bytes are known to be ordinary output.
   */
  takeBuffered(): Uint8Array {
    const buffered = this.#buffered;
    this.#buffered = new Uint8Array(0);
    return buffered;
  }

  #parseFrameAt(bytes: Uint8Array, mark: number): { frame: Frame; end: number } | 'none' | 'unfinished' {
    const available = Math.min(this.#prefix.length, bytes.length - mark);
    for (let index = 0; index < available; index += 1) {
      if (bytes[mark + index] !== this.#prefix[index]) return 'none';
    }
    const window = bytes.subarray(mark, mark + MAX_FRAME_BYTES);
    const newline = window.indexOf(NEWLINE);
    if (newline === -1) return window.length < MAX_FRAME_BYTES ? 'unfinished' : 'none';
    const text = String.fromCharCode(...window.subarray(this.#prefix.length, newline));
    const frame = parseFrame(text);
    return frame === undefined ? 'none' : { frame, end: mark + newline + 1 };
  }
}

function parseFrame(text: string): Frame | undefined {
  const match = FRAME_PATTERN.exec(text);
  if (match === null) return undefined;
  const [, begun, ended, status, command] = match;
  if (begun !== undefined) return { kind: 'begin', step: Number(begun) };
  if (ended === undefined) return { kind: 'done' };
  return {
    kind: 'end',
    step: Number(ended),
    exitCode: Number(status),
    command: command === '-' ? null : Number(command),
  };
}

function pushData(frames: Frame[], bytes: Uint8Array, start: number, end: number): void {
  if (end > start) frames.push({ kind: 'data', bytes: bytes.slice(start, end) });
}

function concatBytes(left: Uint8Array, right: Uint8Array): Uint8Array {
  const both = new Uint8Array(left.length + right.length);
  both.set(left);
  both.set(right, left.length);
  return both;
}
