/** Writes keepalived.conf syntax: statements, blocks and quoting (keepalived.conf(5), "Configuration syntax"). */

/** A single line, or a block with its header line. */
export type ConfNode = string | readonly [head: string, body: readonly ConfNode[]];

export function formatConf(statements: readonly ConfNode[]): string {
  return statements.map((statement) => `${formatNode(statement, '').join('\n')}\n`).join('\n');
}

function formatNode(node: ConfNode, indent: string): string[] {
  if (typeof node === 'string') return [`${indent}${node}`];
  const [head, body] = node;
  return [`${indent}${head} {`, ...body.flatMap((written) => formatNode(written, `${indent}  `)), `${indent}}`];
}

/** keepalived reads a line into a buffer of 1024 bytes (lib/parser.h). The rest is left for the indentation. */
export const MAX_LINE_BYTES = 1000;

/** Whether keepalived can read the text as one word. Most statements have no escape sequences. */
export function isQuotable(text: string): boolean {
  return text !== '' && !/["\p{Cc}]|\\$|\$\{?_/u.test(text);
}

/** Quotes the text if keepalived would not read it as a single literal word. The text must be quotable. */
export function quoteWord(text: string): string {
  return /^[^\s"'{}#!\\$@~]+$/.test(text) ? text : `"${text}"`;
}

/** Quotes the value of a statement that has escape sequences: a command or a regular expression. */
export function quoteWithEscapes(text: string): string {
  return `"${text.replaceAll(/["\\]|\$(?=\{?_)|[^ -~\u0080-\u{10ffff}]/gu, escapeCharacter)}"`;
}

/** Quotes a command. keepalived unquotes it, and then splits it into arguments by the same rules. */
export function quoteCommand(argv: readonly string[]): string {
  const quoteArgument = (text: string): string =>
    /^[^\s'"\\]+$/.test(text) ? text : `'${text.replaceAll(/['\\]/g, escapeCharacter)}'`;
  // keepalived 2.2 warns about a program without a path, and does not find it at all for a user other than root.
  const words = argv[0]?.startsWith('/') ? argv : ['/usr/bin/env', ...argv];
  return quoteWithEscapes(words.map(quoteArgument).join(' '));
}

/** An octal escape has at most three digits, so it never includes the next character. */
function escapeCharacter(character: string): string {
  return character === '\\' ? '\\\\' : `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`;
}

/** Formats milliseconds as seconds, the unit that keepalived uses. */
export function formatSeconds(ms: number): string {
  return String(ms / 1000);
}

/** Returns the nodes if the condition is true, otherwise an empty list. */
export function includeIf(condition: boolean, ...nodes: readonly ConfNode[]): readonly ConfNode[] {
  return condition ? nodes : [];
}
