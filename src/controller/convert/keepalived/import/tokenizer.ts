/** Splits one line of keepalived.conf into statements and braces, removing quotes and comments. */

/** The tokens of one line. Each element is either a brace or the list of words of one statement. */
export type TokenizedLine = readonly (readonly string[] | '{' | '}')[];

const MAX_LINE_LENGTH = 65_536;

/** Matches whitespace, a comment, a brace, a word with optional quoted parts, or an unterminated quote. */
const TOKEN = /\s+|[#!].*|[{}]|(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\s"'{}#!])+|["']/gs;

/** Returns the tokens, or an error message if the line is invalid. */
export function tokenizeLine(line: string): TokenizedLine | string {
  if (line.length > MAX_LINE_LENGTH) return `the line has more than ${MAX_LINE_LENGTH} characters`;
  const parts: (string[] | '{' | '}')[] = [];
  let words: string[] | null = null;
  for (const [token] of line.matchAll(TOKEN)) {
    if (/^[\s#!]/.test(token)) continue;
    if (token === '"' || token === "'") return 'missing closing quote';
    if (token === '{' || token === '}') {
      parts.push(token);
      words = null;
    } else if (words !== null) words.push(unquote(token));
    else {
      words = [unquote(token)];
      parts.push(words);
    }
  }
  return parts;
}

const ESCAPED: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

function unquote(word: string): string {
  return word.replaceAll(/"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'/gs, (_whole, double, single) =>
    String(double ?? single).replaceAll(/\\(.)/gs, (_pair, letter: string) => ESCAPED[letter] ?? letter),
  );
}

/** Splits a command as keepalived does: at spaces, except inside single quotes. */
export function splitCommand(command: string): string[] {
  return [...command.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, plain]) => quoted ?? plain ?? '');
}
