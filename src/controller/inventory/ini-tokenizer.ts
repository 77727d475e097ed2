/** A host's line of an INI inventory → words, as Python's shlex splits them: quotes, backslashes, and `#` begins a comment. */

export interface IniWord {
  readonly text: string;
  /** Counted from 0. */
  readonly at: number;
}

const TOKEN = /(\s+)|(#.*)|'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s#'"\\]+)|(.)/g;

/** @returns where the quote or the backslash stands that nothing closes, if there is one */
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
