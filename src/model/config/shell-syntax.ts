/**
 * Finds the simple commands in a shell string. This is not a complete parser: it reads what can be known without
 * running the string, and leaves out each word that the shell would expand.
 */

export interface SimpleCommand {
  /** The words without their quotes, from the program up to the first word that the shell would expand. */
  readonly words: readonly string[];
  /** The variables that are assigned in front of the program. */
  readonly assigned: readonly string[];
}

interface Token {
  readonly kind: 'word' | 'redirection' | 'operator';
  readonly text: string;
  /** The offset of the first character after the token. */
  readonly end: number;
}

/** `$(…)` with up to two more levels of parentheses, or a command in backquotes. */
const SUBSTITUTION = /\$\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)|`[^`]*`/g;
const DOUBLE_QUOTED = String.raw`"(?:\\.|${SUBSTITUTION.source}|\$(?!\()|[^"\\$\x60])*"`;
const QUOTED = new RegExp(String.raw`'[^']*'|\\.|${DOUBLE_QUOTED}`, 'gs');
const WORD = String.raw`(?:${QUOTED.source}|${SUBSTITUTION.source}|\$\{[^}]*\}|[^\s;&|()<>'"\\\x60])+`;
const HERE_DOCUMENT = String.raw`<<-?[ \t]*['"\\]?(?<tag>\w+).*?\n\t*\k<tag>(?=\n|$)`;
const REDIRECTION = String.raw`(?:\d*|&)[<>][<>&|]{0,2}[ \t]*(?:${WORD})?`;
const TOKEN = new RegExp(
  String.raw`\\\n|#[^\n]*|(?<operator>${HERE_DOCUMENT}|\[\[\s.*?\s\]\]|&&|\|\||&(?!>)|[;|()\n])|(?<redirection>${REDIRECTION})|(?<word>${WORD})`,
  'gs',
);

const ASSIGNMENT = /^\w+\+?=/;
/** The reserved words that are followed by a command. */
const OPENING_WORDS: readonly string[] = ['if', 'then', 'elif', 'else', 'while', 'until', 'do', 'time', '!', '{'];
/** The reserved words that are not followed by a command. */
const OTHER_RESERVED_WORDS: readonly string[] = ['for', 'case', 'select', 'function', 'fi', 'done', 'esac', '}'];

function tokenize(text: string): Token[] {
  return [...text.matchAll(TOKEN)].flatMap((match): Token[] => {
    const kind = (['word', 'redirection', 'operator'] as const).find((name) => match.groups?.[name] !== undefined);
    return kind === undefined ? [] : [{ kind, text: match[0], end: match.index + match[0].length }];
  });
}

/** Splits the tokens after each operator. */
function splitAtOperators(tokens: readonly Token[]): Token[][] {
  const groups: Token[][] = [[]];
  for (const token of tokens) {
    groups.at(-1)?.push(token);
    if (token.kind === 'operator') groups.push([]);
  }
  return groups;
}

/** Returns the simple commands of a shell string in order, followed by those in command substitutions. */
export function listSimpleCommands(text: string): SimpleCommand[] {
  const tokens = tokenize(text);
  const substitutions = tokens.flatMap((token) => removeLiteralParts(token.text).match(SUBSTITUTION) ?? []);
  return [
    ...splitAtOperators(tokens).flatMap((group) => toSimpleCommand(group) ?? []),
    ...substitutions.flatMap((inner) => listSimpleCommands(inner.slice(inner.startsWith('$') ? 2 : 1, -1))),
  ];
}

function toSimpleCommand(group: readonly Token[]): SimpleCommand | undefined {
  const isFunctionName = group.at(-1)?.text === '(';
  if (isFunctionName || group.every(({ kind }) => kind === 'operator')) return undefined;
  const all = group.filter(({ kind }) => kind === 'word').map(({ text }) => text);
  const start = findProgramIndex(all);
  const assigned = all.slice(0, start).flatMap((word) => /^\w+(?=\+?=)/.exec(word) ?? []);
  const words = OTHER_RESERVED_WORDS.includes(all[start] ?? '') ? [] : all.slice(start);
  const expanded = words.findIndex(isExpanded);
  return { assigned, words: words.slice(0, expanded < 0 ? undefined : expanded).map(unquote) };
}

function findProgramIndex(words: readonly string[]): number {
  const index = words.findIndex((word) => !OPENING_WORDS.includes(word) && !ASSIGNMENT.test(word));
  return index < 0 ? words.length : index;
}

/** Removes the parts in which the shell expands nothing: text in single quotes, and escaped characters. */
function removeLiteralParts(text: string): string {
  const parts = new RegExp(`${SUBSTITUTION.source}|${QUOTED.source}`, 'gs');
  return text.replace(parts, (part) => (/^['\\]/.test(part) ? '' : part.replace(/\\[$`]/g, '')));
}

function isExpanded(word: string): boolean {
  return /[$`]/.test(removeLiteralParts(word)) || /^~|[*?{]|\[.*\]/.test(word.replace(QUOTED, ''));
}

function unquote(word: string): string {
  return word.replace(QUOTED, (part) => {
    if (part.startsWith('\\')) return part.slice(1);
    return part.startsWith("'") ? part.slice(1, -1) : part.slice(1, -1).replace(/\\([$`"\\])/g, '$1');
  });
}

/** Whether the string reads its positional parameters, such as `$1` or `"$@"`. */
export function usesArguments(text: string): boolean {
  return tokenize(text).some((token) => /\$\{?[1-9@*#]/.test(removeLiteralParts(token.text)));
}

/**
 * Returns the offset at which arguments can be added to the last command. Returns undefined if the string does not end
 * with a program call, but for example with `fi` or an assignment.
 */
export function findLastCommandEnd(text: string): number | undefined {
  const tokens = tokenize(text);
  const last = tokens.findLastIndex((token) => ![';', '&', '\n'].includes(token.text));
  const group = splitAtOperators(tokens.slice(0, last + 1)).at(-1) ?? [];
  const words = group.filter(({ kind }) => kind === 'word').map((token) => token.text);
  const program = words[findProgramIndex(words)];
  const takesArguments = program !== undefined && ![...OTHER_RESERVED_WORDS, 'exit', '['].includes(program);
  return takesArguments ? group.at(-1)?.end : undefined;
}
