/**
 * Splits a host line of an INI inventory into words like Python's shlex: it handles quotes, backslashes and `#`
 * comments.
 */

export interface IniWord {
  readonly text: string;
  /** The zero-based offset of the word in the line. */
  readonly at: number;
}

const TOKEN = /(\s+)|(#.*)|'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s#'"\\]+)|(.)/g;

/**
 * Splits a line of an INI inventory into words.
 * @returns the words; if the line has an unclosed quote or a trailing backslash, the offset of that character instead
 */
export function splitIniWords(line: string): readonly IniWord[] | { readonly openAt: number } {
  const words: IniWord[] = [];
  let word = null as IniWord | null;
  for (const token of line.matchAll(TOKEN)) {
    const [, blank, comment, single, double, escaped, plain, stray] = token;
    if (stray !== undefined) return { openAt: token.index };
    if (blank === undefined && comment === undefined) {
      const text = single ?? double?.replace(/\\(["\\])/g, '$1') ?? escaped ?? plain ?? '';
      word = { text: (word?.text ?? '') + text, at: word?.at ?? token.index };
    } else if (word !== null) {
      words.push(word);
      word = null;
    }
    if (comment !== undefined) break;
  }
  return word === null ? words : [...words, word];
}
