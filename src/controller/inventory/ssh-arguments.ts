/** Converts ssh(1) arguments, as found in ansible_ssh_common_args and similar variables, into ssh_config(5) options. */

export interface SshArguments {
  /** The ssh_config options, keyed by lower-case keyword. As in OpenSSH, the first occurrence of an option wins. */
  readonly options: ReadonlyMap<string, string>;
  /** Error messages for unsupported or malformed arguments. */
  readonly problems: readonly string[];
}

/**
 * Matches the ssh(1) flags that take no value. lvsctl ignores these flags, because none of them affects how a host is
 * reached. Even -4 and -6 are ignored, because the host's address determines the address family.
 */
const FLAGS = /^-[1246AaCfGgKkMNnqsTtVvXxYy]+$/;
/** Maps the short options of ssh(1) to the equivalent ssh_config keywords. */
const KEYWORDS_BY_FLAG: Readonly<Record<string, string>> = {
  J: 'proxyjump',
  i: 'identityfile',
  l: 'user',
  p: 'port',
};

export function parseSshArguments(text: string): SshArguments {
  const options = new Map<string, string>();
  const problems: string[] = [];
  const words = [...(splitWords(text) ?? [])];
  if (words.length === 0 && text.trim() !== '') problems.push('missing closing quote');
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (FLAGS.test(word)) continue;
    const letter = /^-([oJilp])/.exec(word)?.[1];
    const value = word.length > 2 ? word.slice(2) : letter === undefined ? '' : words.shift();
    const setting = parseOption(letter, value);
    if (setting === undefined) problems.push(describeBadArgument(word, letter, value));
    else if (!options.has(setting.keyword)) options.set(setting.keyword, setting.value);
  }
  return { options, problems };
}

function parseOption(letter: string | undefined, value: string | undefined) {
  if (letter === undefined || value === undefined) return undefined;
  if (letter !== 'o') return { keyword: KEYWORDS_BY_FLAG[letter] ?? letter, value };
  const [, keyword, rest] = /^\s*([A-Za-z0-9]+)(?:\s*=\s*|\s+)([\s\S]*)$/.exec(value) ?? [];
  return keyword === undefined || rest === undefined ? undefined : { keyword: keyword.toLowerCase(), value: rest };
}

function describeBadArgument(word: string, letter: string | undefined, value: string | undefined): string {
  if (letter === undefined) return `unsupported argument '${word}'; the supported options are -o, -J, -i, -l and -p`;
  return value === undefined || letter !== 'o' ? `${word} has no value` : `-o ${value} has no value`;
}

const WORD = /\s*((?:'[^']*'|"(?:[^"\\]|\\[\s\S])*"|\\[\s\S]|[^\s'"\\])+)\s*/y;
const QUOTED = /'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|\\([\s\S])/g;

/**
 * Splits words like a POSIX shell, with quotes and backslashes but no expansions. Returns undefined if a quote is not
 * closed.
 */
export function splitWords(text: string): readonly string[] | undefined {
  const words: string[] = [];
  const pattern = new RegExp(WORD);
  const trimmed = text.trim();
  while (pattern.lastIndex < trimmed.length) {
    const word = pattern.exec(trimmed)?.[1];
    if (word === undefined) return undefined;
    words.push(word.replace(QUOTED, (_, single, double, escaped) => single ?? unescapeDoubleQuoted(double) ?? escaped));
  }
  return words;
}

/**
 * Removes the backslash escapes from double-quoted text. Inside double quotes, a backslash escapes only the characters
 * that are special there (POSIX 2.2.3).
 */
function unescapeDoubleQuoted(double: string | undefined): string | undefined {
  return double?.replace(/\\(["\\$`])/g, '$1');
}
