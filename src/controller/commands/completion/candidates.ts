/** Computes shell completion candidates from commander's command tree, so that no option has to be listed twice. */
import type { Argument, Command, Option } from 'commander';

export interface TopologyNames {
  readonly directors: readonly string[];
  readonly realservers: readonly string[];
  readonly services: readonly string[];
  readonly instances: readonly string[];
}

interface CompletionContext {
  readonly commands: readonly string[];
  /** The lvsctl command that the user has typed, or null if no known command has been typed yet. */
  readonly command: Command | null;
  readonly names: () => Promise<TopologyNames>;
}

const GLOBAL_FLAGS = [
  '--topology',
  '--inventory',
  '--ask-become-pass',
  '--ask-vault-pass',
  '--vault-password-file',
  '--json',
  '--no-color',
  '--verbose',
  '--quiet',
  '--help',
];

/** The names that the shell offers for each argument or option. */
const NAME_KINDS: readonly (readonly [name: RegExp, kind: keyof TopologyNames | 'hosts'])[] = [
  [/^(rs|realserver)$/, 'realservers'],
  [/^service$/, 'services'],
  [/^instance$/, 'instances'],
  [/^(directors?|to)$/, 'directors'],
  [/^(limit|hosts?)$/, 'hosts'],
];

/**
 * Returns the words that can complete the command line.
 * @param typed - the words after `lvsctl`; the last one is incomplete and may be empty
 */
export async function findCompletions(typed: readonly string[], context: CompletionContext): Promise<string[]> {
  const last = typed.at(-1) ?? '';
  const found = await listCandidates(typed, last, context);
  return [...new Set(found)].filter((word) => word.startsWith(last) && word !== last);
}

async function listCandidates(
  typed: readonly string[],
  last: string,
  { commands, command, names }: CompletionContext,
): Promise<string[]> {
  if (command === null) return last.startsWith('-') ? [...GLOBAL_FLAGS, '--version'] : [...commands];
  const [inner, argumentCount] = findSubcommand(command, typed.slice(typed.indexOf(command.name()) + 1, -1));
  const previousWord = typed.at(-2) ?? '';
  const optionWithValue = inner.options.find(
    (option) => matchesFlag(option, previousWord) && (option.required || option.optional),
  );
  if (optionWithValue !== undefined) return optionWithValue.argChoices ?? listTopologyNames(optionWithValue, names);
  if (last.startsWith('-')) return [...inner.options.flatMap(({ long }) => long ?? []), ...GLOBAL_FLAGS];
  if (inner.commands.length > 0) return inner.commands.map((item) => item.name());
  const argument = inner.registeredArguments[Math.min(argumentCount, inner.registeredArguments.length - 1)];
  if (argument === undefined || (argumentCount >= inner.registeredArguments.length && !argument.variadic)) return [];
  return argument.argChoices ?? listTopologyNames(argument, names);
}

/** Returns the subcommand at the cursor and the number of its arguments that have been typed. */
function findSubcommand(command: Command, words: readonly string[]): readonly [Command, number] {
  let inner = command;
  let argumentCount = 0;
  for (const [index, word] of words.entries()) {
    const subcommand = inner.commands.find((candidate) => candidate.name() === word);
    const isValue = inner.options.some((option) => matchesFlag(option, words[index - 1] ?? '') && option.required);
    if (subcommand !== undefined) [inner, argumentCount] = [subcommand, 0];
    else if (!word.startsWith('-') && !isValue) argumentCount += 1;
  }
  return [inner, argumentCount];
}

function matchesFlag({ short, long }: Option, word: string): boolean {
  return word !== '' && (word === short || word === long);
}

async function listTopologyNames(item: Argument | Option, names: CompletionContext['names']): Promise<string[]> {
  const name = item.name();
  const kind = NAME_KINDS.find(([pattern]) => pattern.test(name))?.[1];
  if (kind === undefined) return [];
  const all = await names();
  return kind === 'hosts' ? [...all.directors, ...all.realservers] : [...all[kind]];
}
