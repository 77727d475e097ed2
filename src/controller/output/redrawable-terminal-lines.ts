/** Lines at the bottom of the terminal output that are redrawn in place. Other output is printed above them. */
import type { Sink } from './output.ts';

/**
 * ANSI escape sequences that erase to the end of the screen and control line wrapping (DECAWM). Wrapping is switched
 * off so that each line takes exactly one row.
 */
const ERASE_BELOW = '\x1b[J';
const NO_WRAP = '\x1b[?7l';
const WRAP = '\x1b[?7h';

export class LiveLines {
  readonly #sink: Sink;
  #lineCount = 0;

  constructor(sink: Sink) {
    this.#sink = sink;
  }

  /** Whether any redrawable lines are on the screen. */
  get areShown(): boolean {
    return this.#lineCount > 0;
  }

  /**
   * The maximum number of redrawable lines. They must fit on the screen, because the cursor cannot reach lines that
   * have scrolled off the top.
   */
  get room(): number {
    return Math.max(1, (this.#sink.rows || 24) - 2);
  }

  get width(): number {
    return this.#sink.columns || 80;
  }

  /**
   * Replaces the redrawable lines on the screen with `lines`.
   * @param above - permanent text to print above the redrawable lines, including its newline
   */
  paint(lines: readonly string[], above = ''): void {
    const up = this.#lineCount > 0 ? `\x1b[${this.#lineCount}A\r` : '';
    this.#sink.write(`${up}${ERASE_BELOW}${above}${NO_WRAP}${lines.map((line) => `${line}\n`).join('')}${WRAP}`);
    this.#lineCount = lines.length;
  }

  wipe(): void {
    if (this.#lineCount > 0) this.paint([]);
  }

  /** Draws the lines for the last time and leaves them on the screen. Later output goes below them. */
  leave(lines: readonly string[]): void {
    if (this.areShown || lines.length > 0) this.paint(lines);
    this.#lineCount = 0;
  }
}
