/** What could stand at the cursor, from commander's own tree of commands: nothing has to be written twice. */
import type { Argument, Command, Option } from 'commander';

export interface Names {
  readonly directors: readonly string[];
  readonly realservers: readonly string[];
  readonly services: readonly string[];
  readonly instances: readonly string[];
}

interface Known {
  readonly commands: readonly string[];
  /** The one that has been typed, or null. */
  readonly command: Command | null;
  readonly names: () => Promise<Names>;
}

const GLOBALS = ['--topology', '--inventory', '--json', '--no-color', '--verbose', '--quiet', '--help'];

/** By the name of an argument or option, as the help shows it. */
const KINDS: readonly (readonly [name: RegExp, kind: keyof Names | 'hosts'])[] = [
  [/^(rs|realserver)$/, 'realservers'],
  [/^service$/, 'services'],
  [/^instance$/, 'instances'],
  [/^(directors?|to)$/, 'directors'],
  [/^(limit|hosts?)$/, 'hosts'],
];

/** @param typed - what stands behind `lvsctl`; the last word is unfinished, and may be empty */
export async function candidatesFor(typed: readonly string[], known: Known): Promise<string[]> {
  const last = typed.at(-1) ?? '';
  const found = await allFor(typed, last, known);
  return [...new Set(found)].filter((word) => word.startsWith(last) && word !== last);
}

async function allFor(typed: readonly string[], last: string, { commands, command, names }: Known): Promise<string[]> {
  if (command === null) return last.startsWith('-') ? [...GLOBALS, '--version'] : [...commands];
  const [inner, taken] = innermost(command, typed.slice(typed.indexOf(command.name()) + 1, -1));
  const before = typed.at(-2) ?? '';
  const valued = inner.options.find((one) => isCalled(one, before) && (one.required || one.optional));
  if (valued !== undefined) return valued.argChoices ?? namesFor(valued, names);
  if (last.startsWith('-')) return [...inner.options.flatMap(({ long }) => long ?? []), ...GLOBALS];
  if (inner.commands.length > 0) return inner.commands.map((one) => one.name());
  const argument = inner.registeredArguments[Math.min(taken, inner.registeredArguments.length - 1)];
  if (argument === undefined || (taken >= inner.registeredArguments.length && !argument.variadic)) return [];
  return argument.argChoices ?? namesFor(argument, names);
}

/** The command below which the cursor is, and how many of its arguments stand already. */
function innermost(command: Command, words: readonly string[]): readonly [Command, number] {
  let inner = command;
  let taken = 0;
  for (const [index, word] of words.entries()) {
    const below = inner.commands.find((one) => one.name() === word);
    const isValue = inner.options.some((one) => isCalled(one, words[index - 1] ?? '') && one.required);
    if (below !== undefined) [inner, taken] = [below, 0];
    else if (!word.startsWith('-') && !isValue) taken += 1;
  }
  return [inner, taken];
}

function isCalled({ short, long }: Option, word: string): boolean {
  return word !== '' && (word === short || word === long);
}

async function namesFor(one: Argument | Option, names: Known['names']): Promise<string[]> {
  const name = one.name();
  const kind = KINDS.find(([pattern]) => pattern.test(name))?.[1];
  if (kind === undefined) return [];
  const all = await names();
  return kind === 'hosts' ? [...all.directors, ...all.realservers] : [...all[kind]];
}
