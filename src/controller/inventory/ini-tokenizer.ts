/** A host's line of an INI inventory → words, as Python's shlex splits them: quotes, backslashes, and `#` begins a comment. */

export interface IniWord {
  readonly text: string;
  /** Counted from 0. */
  readonly at: number;
}

const PIECE = /(\s+)|(#.*)|'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s#'"\\]+)|(.)/g;

/** @returns where the quote or the backslash stands that nothing closes, if there is one */
export function iniWords(line: string): readonly IniWord[] | { readonly openAt: number } {
  const words: IniWord[] = [];
  let word = null as IniWord | null;
  for (const piece of line.matchAll(PIECE)) {
    const [, blank, comment, single, double, escaped, plain, stray] = piece;
    if (stray !== undefined) return { openAt: piece.index };
    if (blank === undefined && comment === undefined) {
      const text = single ?? double?.replace(/\\(["\\])/g, '$1') ?? escaped ?? plain ?? '';
      word = { text: (word?.text ?? '') + text, at: word?.at ?? piece.index };
    } else if (word !== null) {
      words.push(word);
      word = null;
    }
    if (comment !== undefined) break;
  }
  return word === null ? words : [...words, word];
}
