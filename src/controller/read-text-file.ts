/** Reads the text files that users give to lvsctl, so that all of them get the same size limit and encodings. */

import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import type { TextSyntax } from '../model/config/text/comments.ts';
import { decodeText } from '../model/config/text/decode-text.ts';
import type { Position } from '../model/config/validation-problem.ts';
import { formatByteLimit, INPUT_LIMITS } from '../model/input-limits.ts';

/** A file that exists but is refused. The message gives the cause and the fix, but not the name of the file. */
export class TextFileError extends Error {
  /** The place of an encoding error. null if the file was not read to its end. */
  readonly position: Position | null;

  constructor(message: string, position: Position | null = null) {
    super(message);
    this.position = position;
  }
}

export function describeFileError(error: NodeJS.ErrnoException): string {
  if (error.code === 'ENOENT') return 'no such file or directory';
  if (error.code === 'EISDIR') return 'it is a directory';
  if (error.code === 'EACCES') return 'permission denied';
  return error.code ?? error.message;
}

/** The writer of a pipe may ask for a passphrase first, as `<(gpg -d FILE)` does. */
const PIPE_DATA_TIMEOUT_MS = 120_000;
const PIPE_WRITER_TIMEOUT_MS = 1000;
const PIPE_POLL_MS = 2;

/** A pipe can be read only once, but a command may read a file twice, for example to find out what kind it is. */
const pipeContents = new Map<string, Uint8Array>();

/**
 * Returns the text of a file, pipe or device, without a byte order mark and with LF line ends.
 * @throws TextFileError if the file is too large, or is neither UTF-8 nor UTF-16
 * @throws NodeJS.ErrnoException if the file cannot be read
 */
export function readTextFile(path: string, syntax: TextSyntax, maxBytes: number = INPUT_LIMITS.fileBytes): string {
  const decoded = decodeText(readFileBytes(path, maxBytes), syntax);
  if ('text' in decoded) return decoded.text;
  const { message, ...position } = decoded.problem;
  throw new TextFileError(message, position);
}

/** Like {@link readTextFile}, but returns the bytes unchanged. */
export function readFileBytes(path: string, maxBytes: number = INPUT_LIMITS.fileBytes): Uint8Array {
  // Without O_NONBLOCK, opening a named pipe waits for a writer without a timeout.
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const stats = fstatSync(descriptor);
    if (stats.size > maxBytes) throw createSizeError(maxBytes);
    if (!stats.isFIFO()) return readToEnd(descriptor, maxBytes, 0);
    const pipe = `${stats.dev}:${stats.ino}`;
    const bytes = pipeContents.get(pipe) ?? readToEnd(descriptor, maxBytes, PIPE_WRITER_TIMEOUT_MS);
    pipeContents.set(pipe, bytes);
    return bytes;
  } finally {
    closeSync(descriptor);
  }
}

function createSizeError(maxBytes: number): TextFileError {
  return new TextFileError(`the file is larger than ${formatByteLimit(maxBytes)}, which is the limit`);
}

/** @param writerTimeoutMs - how long to wait while the input is empty; a pipe without a writer looks empty */
function readToEnd(descriptor: number, maxBytes: number, writerTimeoutMs: number): Uint8Array {
  const chunk = Buffer.allocUnsafe(64 * 1024);
  const chunks: Buffer[] = [];
  const start = performance.now();
  let size = 0;
  for (;;) {
    const count = readAvailable(descriptor, chunk);
    const elapsedMs = performance.now() - start;
    if (count === 0 && (size > 0 || elapsedMs >= writerTimeoutMs)) return Buffer.concat(chunks);
    if (elapsedMs > PIPE_DATA_TIMEOUT_MS)
      throw new TextFileError(`the input did not end within ${PIPE_DATA_TIMEOUT_MS / 1000} s`);
    size += count ?? 0;
    if (size > maxBytes) throw createSizeError(maxBytes);
    if (count) chunks.push(Buffer.from(chunk.subarray(0, count)));
    else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PIPE_POLL_MS);
  }
}

/** Returns the number of bytes read, or null if the writer has not sent more yet. */
function readAvailable(descriptor: number, chunk: Buffer): number | null {
  try {
    return readSync(descriptor, chunk);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return null;
    throw error;
  }
}
