/** Converts ssh(1) arguments, as found in ansible_ssh_common_args and similar variables, into ssh_config(5) options. */
import { splitCommandLine } from '../../model/split-command-line.ts';

export interface SshArguments {
  /** The ssh_config options, keyed by lower-case keyword. As in OpenSSH, the first occurrence of an option wins. */
  readonly options: ReadonlyMap<string, string>;
  /** The arguments that lvsctl does not interpret itself, for ssh(1). */
  readonly others: readonly string[];
  /** Error messages for unsupported or malformed arguments. They quote no value, because it may be a password. */
  readonly problems: readonly string[];
}

/**
 * Matches the ssh(1) flags that take no value. Of these, only -4 and -6 affect how a host is reached, so lvsctl ignores
 * the others.
 */
const FLAGS = /^-[1246AaCfGgKkMNnqsTtVvXxYy]+$/;
/** Maps the short options of ssh(1) to the equivalent ssh_config keywords. */
const KEYWORDS_BY_FLAG: Readonly<Record<string, string>> = {
  J: 'proxyjump',
  i: 'identityfile',
  l: 'user',
  p: 'port',
};
/** The short options with a value that are passed on as they are. */
const PASSED_FLAGS = 'BbcFImS';
/** The keywords that become fields of a host. */
const OWN_KEYWORDS = new Set([
  ...Object.values(KEYWORDS_BY_FLAG),
  ...'hostname identitiesonly proxycommand stricthostkeychecking userknownhostsfile'.split(' '),
]);

export function parseSshArguments(text: string): SshArguments {
  const parsed = { options: new Map<string, string>(), others: [] as string[], problems: [] as string[] };
  const words = [...(splitCommandLine(text) ?? [])];
  if (words.length === 0 && text.trim() !== '') parsed.problems.push('missing closing quote');
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const letter = /^-([A-Za-z])/.exec(word)?.[1] ?? '';
    if (FLAGS.test(word)) parsed.others.push(...['-4', '-6'].filter((flag) => word.includes(flag.slice(1))));
    else if (letter === '') parsed.problems.push('a word is not an option of ssh; quote a value that contains spaces');
    else addOption(letter, word.length > 2 ? word.slice(2) : words.shift(), parsed);
  }
  return parsed;
}

function addOption(
  letter: string,
  value: string | undefined,
  { options, others, problems }: { options: Map<string, string>; others: string[]; problems: string[] },
): void {
  if (!`oJilp${PASSED_FLAGS}`.includes(letter)) return void problems.push(`the option -${letter} is not supported`);
  if (value === undefined) return void problems.push(`-${letter} has no value`);
  if (PASSED_FLAGS.includes(letter)) return void others.push(`-${letter}`, value);
  const [, name, rest = ''] =
    letter === 'o'
      ? (/^\s*([A-Za-z0-9]+)(?:\s*=\s*|\s+)([\s\S]*)$/.exec(value) ?? [])
      : ['', KEYWORDS_BY_FLAG[letter], value];
  const keyword = name?.toLowerCase();
  if (keyword === undefined) problems.push('-o needs a keyword and a value');
  else if (!OWN_KEYWORDS.has(keyword)) others.push('-o', value);
  else options.getOrInsert(keyword, rest);
}
