/** Assembles the lines of a stream from its chunks, in linear time. */

/** The maximum length of a message between the supervisor and the VRRP process. */
const MAX_LINE_LENGTH = 16 * 1024 * 1024;

export interface LineHandlers {
  onLine(line: string): void;
  onTooLong(): void;
  /** Gets the start of an unfinished line. If it returns a text, that text replaces the line, and the rest is not kept. */
  replace?(start: string): string | undefined;
}

export function createLineReader(handlers: LineHandlers): (text: string) => void {
  let line = '';
  let replacement: string | undefined;
  return (text) => {
    for (const [index, piece] of text.split('\n').entries()) {
      if (index > 0) {
        handlers.onLine(replacement ?? line);
        line = '';
        replacement = undefined;
      }
      if (line === '') replacement ??= handlers.replace?.(piece);
      if (replacement === undefined) line += piece;
    }
    if (line.length > MAX_LINE_LENGTH) handlers.onTooLong();
  };
}
