/** What is wrong in a template or an expression, and where in its text. */

export class TemplateError extends Error {
  /** In characters from the beginning of the template; null: it came up in a value. */
  readonly offset: number | null;

  constructor(message: string, offset: number | null = null) {
    super(message);
    this.name = 'TemplateError';
    this.offset = offset;
  }
}
