/** A command line → its words, as sh splits them, without replacing anything (Python's shlex does so for Ansible). */

const TOKEN = /\\([\s\S])|'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|([^\s\\'"]+)|(\s+)|([\s\S])/g;

/** @returns null when a quote is not closed. */
export function splitCommandLine(line: string): string[] | null {
  const words: string[] = [];
  let word: string | null = null;
  for (const [, escaped, single, double, plain, blank, stray] of line.matchAll(TOKEN)) {
    if (stray !== undefined) return null;
    if (blank !== undefined) {
      if (word !== null) words.push(word);
      word = null;
    } else {
      word = (word ?? '') + (escaped ?? single ?? double?.replace(/\\(["\\$`])/g, '$1') ?? plain ?? '');
    }
  }
  return word === null ? words : [...words, word];
}
