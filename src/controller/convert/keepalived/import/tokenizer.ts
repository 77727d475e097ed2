/** Splits the lines of keepalived.conf into statements and words, by the rules of keepalived's lib/parser.c. */

/** Matches an escaped character, a string in double quotes, a comment, or a quote that is never closed. */
const COMMENT_SYNTAX = /\\.|"(?:\\.|[^"\\])*"|[#!].*|"/gs;

/**
 * Removes the comment from a line. `#` and `!` start a comment anywhere outside double quotes, unless they follow a
 * backslash. Returns undefined if a double quote is not closed.
 */
export function removeComment(line: string): string | undefined {
  let hasOpenQuote = false;
  const text = line.replaceAll(COMMENT_SYNTAX, (token) => {
    hasOpenQuote ||= token === '"';
    if (/^[#!]/.test(token)) return '';
    return /^\\[#!]$/.test(token) ? token.slice(1) : token;
  });
  return hasOpenQuote ? undefined : trimSpace(text);
}

/** For keepalived, a no-break space from a web page is part of a word. Only ASCII spaces separate words. */
function trimSpace(text: string): string {
  return text.replace(/^[ \t-\r\ufeff]+|(?<![ \t-\r])[ \t-\r]+$/g, '');
}

/** Splits a line into braces and the statements between them. Braces in double quotes are text. */
export function splitAtBraces(line: string): string[] {
  const parts = line.match(/[{}]|(?:"[^"]*"?|[^"{}])+/g) ?? [];
  return parts.map(trimSpace).filter((part) => part !== '');
}

/** Splits a statement into words. Only double quotes join words, and a backslash has no special meaning. */
export function splitWords(text: string): string[] {
  return [...text.matchAll(/"([^"]*)"?|[^ \t-\r"]+/g)].map(([word, quoted]) => quoted ?? word);
}

/** Matches a word with escapes and quoted parts, or a quote or backslash that is incomplete. */
const QUOTED_WORD = /(?:\\.|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\s"'\\])+|(["'\\])/gs;
const QUOTED_PART = /"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|((?:\\.|[^"'\\])+)/gs;

/**
 * Splits a command or a `regex` statement into words. Single and double quotes join words, and backslash escapes work
 * everywhere. Returns undefined if a quote is not closed.
 */
export function splitQuotedWords(text: string): string[] | undefined {
  const matches = [...text.matchAll(QUOTED_WORD)];
  if (matches.some(([, incomplete]) => incomplete !== undefined)) return undefined;
  return matches.map(([word]) =>
    word.replaceAll(QUOTED_PART, (_part, double, single, plain) => resolveEscapes(double ?? single ?? plain)),
  );
}

const NAMED_ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  E: '\x1b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

function resolveEscapes(text: string): string {
  return text.replaceAll(/\\(?:x([0-9a-fA-F]{1,2})|([0-7]{1,3})|c(.)|(.))/gs, (_escape, hex, octal, control, other) => {
    if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16));
    if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8));
    if (control !== undefined) return String.fromCharCode(control.charCodeAt(0) & 0x1f);
    return NAMED_ESCAPES[other] ?? other;
  });
}
