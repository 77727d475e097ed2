/** Lines at the end of what a terminal shows, painted again in place; what is printed meanwhile goes above them. */
import type { Sink } from './output.ts';

/** Erase to the end of the screen; no line wrap, so that a line is a row (DECAWM). */
const ERASE_BELOW = '\x1b[J';
const NO_WRAP = '\x1b[?7l';
const WRAP = '\x1b[?7h';

export class LiveLines {
  readonly #sink: Sink;
  #lineCount = 0;

  constructor(sink: Sink) {
    this.#sink = sink;
  }

  /** Whether there are any now. */
  get areShown(): boolean {
    return this.#lineCount > 0;
  }

  /** How many there can be: what has left the screen at its top is not reached any more. */
  get room(): number {
    return Math.max(1, (this.#sink.rows || 24) - 2);
  }

  get width(): number {
    return this.#sink.columns || 80;
  }

  /** @param above - goes before them and stays, with its newline */
  paint(lines: readonly string[], above = ''): void {
    const up = this.#lineCount > 0 ? `\x1b[${this.#lineCount}A\r` : '';
    this.#sink.write(`${up}${ERASE_BELOW}${above}${NO_WRAP}${lines.map((line) => `${line}\n`).join('')}${WRAP}`);
    this.#lineCount = lines.length;
  }

  wipe(): void {
    if (this.#lineCount > 0) this.paint([]);
  }

  /** The last time: they stay, and what comes next goes below them. */
  leave(lines: readonly string[]): void {
    if (this.areShown || lines.length > 0) this.paint(lines);
    this.#lineCount = 0;
  }
}
