/** Lines at the bottom of the terminal output that are redrawn in place. Other output is printed above them. */
import type { Sink } from '../system.ts';

/** Line wrapping (DECAWM) is switched off, so that each line takes exactly one row. */
const ERASE_BELOW = '\x1b[J';
const NO_WRAP = '\x1b[?7l';
const WRAP = '\x1b[?7h';

export class LiveLines {
  /** The instances that have lines to show. */
  static readonly #active = new Set<LiveLines>();
  static #areHidden = false;
  readonly #sink: Sink;
  #lines: readonly string[] = [];
  /** The number of lines on the screen. */
  #lineCount = 0;

  /** Takes all redrawable lines off the screen while `work` runs, because a redraw would erase a prompt. */
  static async hideDuring<T>(work: () => Promise<T>): Promise<T> {
    LiveLines.#areHidden = true;
    for (const instance of LiveLines.#active) instance.paint(instance.#lines);
    try {
      return await work();
    } finally {
      LiveLines.#areHidden = false;
      for (const instance of LiveLines.#active) instance.paint(instance.#lines);
    }
  }

  constructor(sink: Sink) {
    this.#sink = sink;
  }

  /** Whether any redrawable lines are on the screen, or hidden only for a prompt. */
  get areShown(): boolean {
    return this.#lines.length > 0;
  }

  /** The lines must fit on the screen, because the cursor cannot reach those that have scrolled off. */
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
    this.#remember(lines);
    if (!LiveLines.#areHidden) this.#draw(lines, above);
    else if (this.#lineCount > 0 || above !== '') this.#draw([], above);
  }

  #remember(lines: readonly string[]): void {
    this.#lines = lines;
    if (lines.length > 0) LiveLines.#active.add(this);
    else LiveLines.#active.delete(this);
  }

  #draw(lines: readonly string[], above: string): void {
    const up = this.#lineCount > 0 ? `\x1b[${this.#lineCount}A\r` : '';
    this.#sink.write(`${up}${ERASE_BELOW}${above}${NO_WRAP}${lines.map((line) => `${line}\n`).join('')}${WRAP}`);
    this.#lineCount = lines.length;
  }

  wipe(): void {
    if (this.areShown) this.paint([]);
  }

  /** Draws the lines for the last time and leaves them on the screen. Later output goes below them. */
  leave(lines: readonly string[]): void {
    if (this.areShown || lines.length > 0) this.#draw(lines, '');
    this.#remember([]);
    this.#lineCount = 0;
  }
}
