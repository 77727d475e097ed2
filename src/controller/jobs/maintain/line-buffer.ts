/** Splits the output of a maintenance command into lines. */

/** A longer line is split, so that output without line breaks cannot fill the memory. */
const MAX_LINE_LENGTH = 65_536;

export class LineBuffer {
  /** The last line that is not blank, or null if there was none. */
  last: string | null = null;
  #rest = '';
  readonly #onLine: (line: string) => void;

  constructor(onLine: (line: string) => void) {
    this.#onLine = onLine;
  }

  append(text: string): void {
    const lines = (this.#rest + text).split(/\r?\n/);
    this.#rest = lines.pop() ?? '';
    for (const line of lines) this.#emit(line);
    if (this.#rest.length > MAX_LINE_LENGTH) this.flush();
  }

  /** Passes on a last line that has no line break. */
  flush(): void {
    this.#emit(this.#rest);
    this.#rest = '';
  }

  #emit(line: string): void {
    if (line.trim() === '') return;
    this.last = line;
    this.#onLine(line);
  }
}
