/** Quotes arbitrary text as one POSIX sh word. */

/** Matches words that need no shell quoting. A word that starts with `=` does not match. */
const PLAIN = /^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+:,./=-]*$/;

/** Thrown for text that contains NUL, which cannot be passed in an argument. */
export class UnquotableError extends Error {
  constructor(text: string) {
    super(`a NUL byte cannot be passed to a shell: ${JSON.stringify(text.slice(0, 40))}`);
    this.name = 'UnquotableError';
  }
}

/**
 * Quotes the text as one shell word, with single quotes if quoting is needed. Inside single quotes, the single quote is
 * the only special character (POSIX XCU 2.2.2).
 * @throws UnquotableError
 */
export function quote(text: string): string {
  if (text.includes('\0')) throw new UnquotableError(text);
  return PLAIN.test(text) ? text : quoteAlways(text);
}

/** Quotes the first word of a command, where an unquoted `a=b` would be an assignment. */
export function quoteProgram(text: string): string {
  return text.includes('=') ? quoteAlways(text) : quote(text);
}

function quoteAlways(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
