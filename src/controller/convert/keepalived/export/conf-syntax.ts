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

/** Quotes the text if keepalived would not read it as a single literal word. */
export function quoteWord(text: string): string {
  if (/^[^\s"'{}#!\\$@~]+$/.test(text)) return text;
  return `"${text.replaceAll(/["\\]/g, (letter) => `\\${letter}`)}"`;
}

/**
 * Quotes a command for keepalived.conf. keepalived splits a command at spaces, except inside single quotes. Returns
 * undefined if an argument cannot be quoted.
 */
export function quoteCommand(argv: readonly string[]): string | undefined {
  if (argv.some((candidate) => /['"\\\n]/.test(candidate) || candidate === '')) return undefined;
  return `"${argv.map((argument) => (/\s/.test(argument) ? `'${argument}'` : argument)).join(' ')}"`;
}

/** Formats milliseconds as seconds, the unit that keepalived uses. */
export function formatSeconds(ms: number): string {
  return String(ms / 1000);
}

/** Returns the nodes if the condition is true, otherwise an empty list. */
export function includeIf(condition: boolean, ...nodes: readonly ConfNode[]): readonly ConfNode[] {
  return condition ? nodes : [];
}
