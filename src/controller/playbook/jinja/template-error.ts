/** An error in a template or an expression, with its position. */

export class TemplateError extends Error {
  /**
   * The position of the error, as a character offset from the start of the template. Null if the code that threw the
   * error, such as a filter, does not know the position. The renderer adds it later.
   */
  readonly offset: number | null;

  constructor(message: string, offset: number | null = null) {
    super(message);
    this.name = 'TemplateError';
    this.offset = offset;
  }
}

/** Converts a character offset in a text to a line and a column, both starting at 1. */
export function toLineColumn(text: string, offset: number): { readonly line: number; readonly column: number } {
  const before = text.slice(0, offset).split('\n');
  return { line: before.length, column: (before.at(-1)?.length ?? 0) + 1 };
}
