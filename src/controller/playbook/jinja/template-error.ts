/** An error in a template or an expression, with its position. */

export class TemplateError extends Error {
  /** Character offset from the start of the template. Null if the error came from a value and has no position yet. */
  readonly offset: number | null;

  constructor(message: string, offset: number | null = null) {
    super(message);
    this.name = 'TemplateError';
    this.offset = offset;
  }
}
