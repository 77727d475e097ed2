/** Splits a command line into words like sh, but without expansions. Ansible uses Python's shlex for this. */

const TOKEN = /\\([\s\S])|'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|([^\s\\'"]+)|(\s+)|([\s\S])/g;

/** @returns null if a quote is not closed */
export function splitCommandLine(line: string): string[] | null {
  const words: string[] = [];
  let word: string | null = null;
  for (const [, escaped, single, double, plain, blank, stray] of line.matchAll(TOKEN)) {
    if (stray !== undefined) return null;
    if (blank !== undefined) {
      if (word !== null) words.push(word);
      word = null;
    } else {
      word = (word ?? '') + (escaped ?? single ?? double?.replace(/\\(["\\])/g, '$1') ?? plain ?? '');
    }
  }
  return word === null ? words : [...words, word];
}
