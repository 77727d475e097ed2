/** One line of keepalived.conf: statements and braces, quotes and comments gone. */

/** Words of a statement, or a brace. */
export type TokenizedLine = readonly (readonly string[] | '{' | '}')[];

const MAX_LINE_LENGTH = 65_536;

/** White space, a comment, a brace, a word that may have quoted parts, a quote without an end. */
const TOKEN = /\s+|[#!].*|[{}]|(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\s"'{}#!])+|["']/gs;

/** A text says what is wrong with the line. */
export function tokenizeLine(line: string): TokenizedLine | string {
  if (line.length > MAX_LINE_LENGTH) return `the line has more than ${MAX_LINE_LENGTH} characters`;
  const parts: (string[] | '{' | '}')[] = [];
  let words: string[] | null = null;
  for (const [token] of line.matchAll(TOKEN)) {
    if (/^[\s#!]/.test(token)) continue;
    if (token === '"' || token === "'") return 'a quote has no end';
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

/** A command as keepalived splits it: by spaces, single quotes keep words together. */
export function splitCommand(command: string): string[] {
  return [...command.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, plain]) => quoted ?? plain ?? '');
}
