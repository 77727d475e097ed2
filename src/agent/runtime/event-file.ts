/**
 * The last events on disk, so that whoever asks after a restart is told of what was before it. Two files of lines, the older one
 * replaced when the newer one is full: nothing is ever rewritten. Lines wait for a moment and are written together, aside.
 */
import { appendFileSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { appendFile, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { AgentEvent } from '../../model/status/event.ts';

/** Lines of a file. */
const FULL = 1_000;
const WAIT_MS = 500;

export class EventFile {
  readonly #path: string;
  readonly #complain: (message: string) => void;
  #waiting: string[] = [];
  #timer: NodeJS.Timeout | undefined;
  #writing: Promise<void> = Promise.resolve();
  #lines = 0;
  #isBroken = false;

  /** @param complain - once, when it cannot be written; events go on without it */
  constructor(path: string, complain: (message: string) => void) {
    this.#path = path;
    this.#complain = complain;
  }

  /** What was written, the oldest first. Lines that are none, as a crash may leave them, are passed over. */
  read(): AgentEvent[] {
    const [older, newer] = [`${this.#path}.1`, this.#path].map(eventsIn);
    this.#lines = newer?.length ?? 0;
    return [...(older ?? []), ...(newer ?? [])];
  }

  add(event: AgentEvent): void {
    this.#waiting.push(`${JSON.stringify(event)}\n`);
    this.#timer ??= setTimeout(() => {
      this.#writing = this.#writing.then(() => this.#write());
    }, WAIT_MS).unref();
  }

  /** What waits is written now: nobody comes back to do it. */
  async end(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#writing;
    const lines = this.#taken();
    if (lines.length === 0) return;
    this.#try(() => {
      mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 });
      if (this.#isFull(lines)) renameSync(this.#path, `${this.#path}.1`);
      appendFileSync(this.#path, lines.join(''), { mode: 0o600 });
    });
  }

  async #write(): Promise<void> {
    const lines = this.#taken();
    try {
      if (this.#isFull(lines)) await rename(this.#path, `${this.#path}.1`);
      await appendFile(this.#path, lines.join(''), { mode: 0o600 });
      this.#isBroken = false;
    } catch (error) {
      this.#fail(error);
    }
  }

  #taken(): string[] {
    this.#timer = undefined;
    return this.#waiting.splice(0);
  }

  #isFull(lines: readonly string[]): boolean {
    const isFull = this.#lines >= FULL;
    this.#lines = (isFull ? 0 : this.#lines) + lines.length;
    return isFull;
  }

  #try(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (!this.#isBroken) this.#complain(`events are not kept: ${(error as Error).message}`);
    this.#isBroken = true;
  }
}

function eventsIn(path: string): AgentEvent[] {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch {
    return [];
  }
  return text.split('\n').flatMap((line) => eventOf(line) ?? []);
}

function eventOf(line: string): AgentEvent | undefined {
  try {
    const event = JSON.parse(line) as Partial<AgentEvent> | null;
    const isWhole = typeof event?.seq === 'number' && typeof event.at === 'number' && typeof event.message === 'string';
    return isWhole && typeof event.fields === 'object' ? (event as AgentEvent) : undefined;
  } catch {
    return undefined;
  }
}
