/**
 * Splits a host line of an INI inventory into words like Python's shlex: it handles quotes, backslashes and `#`
 * comments.
 */

export interface IniWord {
  readonly text: string;
  /** Zero-based offset in the line. */
  readonly at: number;
}

const TOKEN = /(\s+)|(#.*)|'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s#'"\\]+)|(.)/g;

/** @returns the words, or the offset of an unclosed quote or a trailing backslash */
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
