/** keepalived.conf as it is written: statements and blocks (keepalived.conf(5), "Configuration syntax"). */

/** A line, or a block with its head. */
export type ConfNode = string | readonly [head: string, body: readonly ConfNode[]];

export function formatConf(statements: readonly ConfNode[]): string {
  return statements.map((statement) => `${formatNode(statement, '').join('\n')}\n`).join('\n');
}

function formatNode(node: ConfNode, indent: string): string[] {
  if (typeof node === 'string') return [`${indent}${node}`];
  const [head, body] = node;
  return [`${indent}${head} {`, ...body.flatMap((written) => formatNode(written, `${indent}  `)), `${indent}}`];
}

/** A value as one word. */
export function quoteWord(text: string): string {
  if (/^[^\s"'{}#!\\$@~]+$/.test(text)) return text;
  return `"${text.replaceAll(/["\\]/g, (letter) => `\\${letter}`)}"`;
}

/** keepalived splits a command by spaces; single quotes keep words together. undefined: it cannot be said. */
export function quoteCommand(argv: readonly string[]): string | undefined {
  if (argv.some((candidate) => /['"\\\n]/.test(candidate) || candidate === '')) return undefined;
  return `"${argv.map((item) => (/\s/.test(item) ? `'${item}'` : item)).join(' ')}"`;
}

/** Milliseconds as keepalived's seconds. */
export function formatSeconds(ms: number): string {
  return String(ms / 1000);
}

/** `when(x, 'line')`: the line, or nothing. */
export function includeIf(condition: boolean, ...nodes: readonly ConfNode[]): readonly ConfNode[] {
  return condition ? nodes : [];
}
