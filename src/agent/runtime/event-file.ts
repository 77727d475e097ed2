/**
 * Stores recent events on disk, so that they are still available after a restart. It uses two append-only JSON Lines
 * files. When the current file is full, it is renamed and replaces the older file. Writes are batched and asynchronous.
 */

import { dirname } from 'node:path';
import type { AgentEvent } from '../../model/status/event.ts';
import type { Clock } from '../kernel/clock.ts';
import type { FileSystem } from './json-file.ts';
import type { Runtime } from './runtime.ts';
import { setAside } from './set-aside-files.ts';

const MAX_LINES_PER_FILE = 1_000;
const FLUSH_DELAY_MS = 500;
const EVENT_START = '{"seq":';

export class EventFile {
  readonly #clock: Clock;
  readonly #fs: FileSystem;
  readonly #path: string;
  readonly #onError: (message: string) => void;
  #buffer: string[] = [];
  #cancelTimer: (() => void) | undefined;
  #writing: Promise<void> = Promise.resolve();
  #lines = 0;
  #hasFailed = false;
  /** True if the file may end in the middle of a line, after a crash or a failed write. */
  #isTorn = false;

  /** @param onError - called once when writes start to fail; the journal keeps working in memory */
  constructor({ clock, fs }: Pick<Runtime, 'clock' | 'fs'>, path: string, onError: (message: string) => void) {
    this.#clock = clock;
    this.#fs = fs;
    this.#path = path;
    this.#onError = onError;
  }

  /** Returns the stored events, oldest first. Skips invalid lines, which a crash can leave behind. */
  read(): AgentEvent[] {
    const [older = '', newer = ''] = [`${this.#path}.1`, this.#path].map((path) => this.#readText(path));
    this.#lines = newer.split('\n').length - 1;
    this.#isTorn = newer !== '' && !newer.endsWith('\n');
    // A write that fails halfway is repeated, so a line can occur twice.
    return [...new Set(`${older}\n${newer}`.split('\n'))].flatMap(parseLine);
  }

  add(event: AgentEvent): void {
    this.#buffer.push(`${JSON.stringify(event)}\n`);
    this.#scheduleWrite();
  }

  /** Writes the buffered events immediately. Call it before the process exits. */
  async close(): Promise<void> {
    await this.#writing;
    this.#cancelTimer?.();
    const lines = this.#takeBuffer();
    if (lines.length === 0) return;
    try {
      this.#fs.mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 });
      if (this.#lines >= MAX_LINES_PER_FILE) {
        this.#fs.renameSync(this.#path, `${this.#path}.1`);
        this.#lines = 0;
      }
      this.#fs.appendFileSync(this.#path, this.#join(lines), { mode: 0o600 });
      this.#recordSuccess(lines);
    } catch (error) {
      this.#recordFailure(lines, error);
    }
  }

  #scheduleWrite(): void {
    this.#cancelTimer ??= this.#clock.setTimer(this.#clock.now() + FLUSH_DELAY_MS, () => {
      this.#writing = this.#writing.then(() => this.#write());
    });
  }

  async #write(): Promise<void> {
    const lines = this.#takeBuffer();
    try {
      if (this.#lines >= MAX_LINES_PER_FILE) {
        this.#lines = 0;
        await this.#fs.promises.rename(this.#path, `${this.#path}.1`);
      }
      await this.#fs.promises.appendFile(this.#path, this.#join(lines), { mode: 0o600 });
      this.#recordSuccess(lines);
    } catch (error) {
      this.#recordFailure(lines, error);
      this.#scheduleWrite();
    }
  }

  #takeBuffer(): string[] {
    this.#cancelTimer = undefined;
    return this.#buffer.splice(0);
  }

  #join(lines: readonly string[]): string {
    return `${this.#isTorn ? '\n' : ''}${lines.join('')}`;
  }

  #recordSuccess(lines: readonly string[]): void {
    this.#lines += lines.length;
    this.#isTorn = false;
    this.#hasFailed = false;
  }

  /** Keeps the newest lines for the next write. */
  #recordFailure(lines: readonly string[], error: unknown): void {
    if (!this.#hasFailed) this.#onError(`cannot save events to disk: ${(error as Error).message}`);
    this.#hasFailed = true;
    this.#isTorn = true;
    this.#buffer = [...lines, ...this.#buffer].slice(-MAX_LINES_PER_FILE);
  }

  /** Returns the text of a file. A file that exists but cannot be read is set aside, so that rotation cannot drop it. */
  #readText(path: string): string {
    try {
      return this.#fs.readFileSync(path, 'utf8');
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === 'ENOENT' || code === 'ENOTDIR') return '';
      try {
        this.#onError(`cannot read ${path}: ${message}; the file is kept as ${setAside(this.#fs, path)}`);
        this.#fs.rmSync(path, { force: true });
      } catch (cause) {
        this.#onError(`cannot read ${path} or set it aside: ${(cause as Error).message}`);
      }
      return '';
    }
  }
}

/** Release 0.1.0 appended the next event directly to a partly written line, so an event may start within a line. */
function parseLine(line: string): AgentEvent[] {
  const event = parseEvent(line) ?? parseEvent(line.slice(Math.max(0, line.lastIndexOf(EVENT_START))));
  return event === undefined ? [] : [event];
}

function parseEvent(line: string): AgentEvent | undefined {
  try {
    const event = JSON.parse(line) as Partial<AgentEvent> | null;
    const isValid = typeof event?.seq === 'number' && typeof event.at === 'number' && typeof event.message === 'string';
    return isValid && typeof event.fields === 'object' ? (event as AgentEvent) : undefined;
  } catch {
    return undefined;
  }
}
