/**
 * Records the events of the VRRP state machine, and the actions that they cause, in a file that only root can read
 * (event-recording-format.ts). Disk use is bounded: each file has a maximum size, and only the newest files are kept.
 * Writes never block the event loop. If the disk is too slow, the recording ends.
 */
import { createWriteStream, mkdirSync, openSync, readdirSync, rmSync, type WriteStream } from 'node:fs';
import { join } from 'node:path';
import {
  createRecordingSerializer,
  type RecordingEnd,
  type RecordingLine,
} from '../protocol/event-recording-format.ts';
import type { Effect } from '../protocol/instance-state.ts';
import type { Router, RouterEvent } from '../protocol/router-state.ts';
import type { Log } from './journal-log.ts';

/** The maximum file size, which is enough for about 50,000 advertisements. */
const MAX_RECORDING_BYTES = 16 * 1024 * 1024;
/** Maximum amount of data waiting to be written, apart from the initial state. */
const MAX_BACKLOG_BYTES = 1024 * 1024;
/** How many recording files are kept, including the current one. */
const MAX_RECORDINGS = 8;
/**
 * How long an exiting process waits for the file to be written. The wait is short because the next process must start
 * before the peers' master_down timers expire.
 */
const FLUSH_TIMEOUT_MS = 200;

const RECORDING_FILE_NAME = /^\d{4}-[\dTZ-]+\.jsonl$/;

export interface RecorderOptions {
  readonly folder: string;
  readonly log: Log;
  /** The wall-clock time at which the recording starts. It is used as the file name. */
  readonly wallMs: number;
  readonly longestBytes?: number;
}

export class Recorder {
  readonly path: string;
  readonly #log: Log;
  readonly #maxBytes: number;
  readonly #stream: WriteStream;
  readonly #closed: Promise<void>;
  readonly #serialize: ReturnType<typeof createRecordingSerializer>;
  readonly #startBytes: number;
  #bytes = 0;
  #isEnded = false;

  /**
   * Creates the file and starts recording VRRP events to it.
   * @throws if the folder or the file cannot be created
   */
  constructor(
    { folder, log, wallMs, longestBytes = MAX_RECORDING_BYTES }: RecorderOptions,
    router: Router,
    nowMs: number,
  ) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    prune(folder);
    this.path = join(folder, `${new Date(wallMs).toISOString().replace(/[:.]/g, '-')}.jsonl`);
    this.#log = log;
    this.#maxBytes = longestBytes;
    this.#serialize = createRecordingSerializer();
    this.#stream = createWriteStream(this.path, { fd: openSync(this.path, 'wx', 0o600) });
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#closed = promise;
    this.#stream.on('close', resolve);
    this.#stream.on('error', ({ message }) => {
      this.#isEnded = true;
      this.#log('warning', 'recording ended', { path: this.path, reason: message });
    });
    this.#writeLine({ type: 'start', format: 1, atMs: nowMs, router });
    this.#startBytes = this.#bytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  /**
   * Writes one event and the actions that it caused to the file.
   * @param getRouter - returns the state of all instances after the event
   */
  step(event: RouterEvent, effects: readonly Effect[], atMs: number, getRouter: () => Router): void {
    if (this.#isEnded) return;
    this.#writeLine({ type: 'step', atMs, event, effects });
    if (this.#bytes > this.#maxBytes) this.#end('full', atMs, getRouter());
    else if (this.#stream.writableLength > MAX_BACKLOG_BYTES + this.#startBytes) this.#end('behind', atMs, getRouter());
  }

  /** Ends the recording. The promise resolves when all data is written, or after {@link FLUSH_TIMEOUT_MS}. */
  async end(reason: RecordingEnd['reason'], atMs: number, router: Router): Promise<void> {
    if (!this.#isEnded) this.#end(reason, atMs, router);
    const { promise, resolve } = Promise.withResolvers<void>();
    const timeout = setTimeout(resolve, FLUSH_TIMEOUT_MS);
    await Promise.race([this.#closed, promise]);
    clearTimeout(timeout);
  }

  #end(reason: RecordingEnd['reason'], atMs: number, router: Router): void {
    this.#writeLine({ type: 'end', reason, atMs, router });
    this.#isEnded = true;
    this.#stream.end();
    this.#log('notice', 'recording ended', { path: this.path, reason });
  }

  #writeLine(line: RecordingLine): void {
    const text = this.#serialize(line);
    this.#bytes += Buffer.byteLength(text);
    this.#stream.write(text);
  }
}

/** Deletes the oldest recordings to make room for a new one. Other files in the folder are left alone. */
function prune(folder: string): void {
  const old = readdirSync(folder)
    .filter((name) => RECORDING_FILE_NAME.test(name))
    .sort()
    .slice(0, 1 - MAX_RECORDINGS);
  for (const name of old) rmSync(join(folder, name), { force: true });
}
