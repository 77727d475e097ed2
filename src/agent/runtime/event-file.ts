/**
 * Stores recent events on disk, so that they are still available after a restart. It uses two append-only JSON Lines
 * files. When the current file is full, it is renamed and replaces the older file. Writes are batched and asynchronous.
 */
import { appendFileSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { appendFile, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { AgentEvent } from '../../model/status/event.ts';

const MAX_LINES_PER_FILE = 1_000;
const FLUSH_DELAY_MS = 500;

export class EventFile {
  readonly #path: string;
  readonly #onError: (message: string) => void;
  #buffer: string[] = [];
  #timer: NodeJS.Timeout | undefined;
  #writing: Promise<void> = Promise.resolve();
  #lines = 0;
  #hasFailed = false;

  /** @param onError - called once when writes start to fail; the journal keeps working in memory */
  constructor(path: string, onError: (message: string) => void) {
    this.#path = path;
    this.#onError = onError;
  }

  /** Returns the stored events, oldest first. Skips invalid lines, which a crash can leave behind. */
  read(): AgentEvent[] {
    const [older, newer] = [`${this.#path}.1`, this.#path].map(readEvents);
    this.#lines = newer?.length ?? 0;
    return [...(older ?? []), ...(newer ?? [])];
  }

  add(event: AgentEvent): void {
    this.#buffer.push(`${JSON.stringify(event)}\n`);
    this.#timer ??= setTimeout(() => {
      this.#writing = this.#writing.then(() => this.#write());
    }, FLUSH_DELAY_MS).unref();
  }

  /** Writes the buffered events immediately. Call it before the process exits. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#writing;
    const lines = this.#takeBuffer();
    if (lines.length === 0) return;
    this.#try(() => {
      mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 });
      if (this.#countAndCheckFull(lines)) renameSync(this.#path, `${this.#path}.1`);
      appendFileSync(this.#path, lines.join(''), { mode: 0o600 });
    });
  }

  async #write(): Promise<void> {
    const lines = this.#takeBuffer();
    try {
      if (this.#countAndCheckFull(lines)) await rename(this.#path, `${this.#path}.1`);
      await appendFile(this.#path, lines.join(''), { mode: 0o600 });
      this.#hasFailed = false;
    } catch (error) {
      this.#reportFailure(error);
    }
  }

  #takeBuffer(): string[] {
    this.#timer = undefined;
    return this.#buffer.splice(0);
  }

  #countAndCheckFull(lines: readonly string[]): boolean {
    const isFull = this.#lines >= MAX_LINES_PER_FILE;
    this.#lines = (isFull ? 0 : this.#lines) + lines.length;
    return isFull;
  }

  #try(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#reportFailure(error);
    }
  }

  #reportFailure(error: unknown): void {
    if (!this.#hasFailed) this.#onError(`cannot save events to disk: ${(error as Error).message}`);
    this.#hasFailed = true;
  }
}

function readEvents(path: string): AgentEvent[] {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch {
    return [];
  }
  return text.split('\n').flatMap((line) => parseEvent(line) ?? []);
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
