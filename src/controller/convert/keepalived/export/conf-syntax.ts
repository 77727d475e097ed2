/** keepalived.conf as it is written: statements and blocks (keepalived.conf(5), "Configuration syntax"). */

/** A line, or a block with its head. */
export type Written = string | readonly [head: string, body: readonly Written[]];

export function confText(statements: readonly Written[]): string {
  return statements.map((one) => `${linesOf(one, '').join('\n')}\n`).join('\n');
}

function linesOf(written: Written, indent: string): string[] {
  if (typeof written === 'string') return [`${indent}${written}`];
  const [head, body] = written;
  return [`${indent}${head} {`, ...body.flatMap((one) => linesOf(one, `${indent}  `)), `${indent}}`];
}

/** A value as one word. */
export function word(text: string): string {
  if (/^[^\s"'{}#!\\$@~]+$/.test(text)) return text;
  return `"${text.replaceAll(/["\\]/g, (letter) => `\\${letter}`)}"`;
}

/** keepalived splits a command by spaces; single quotes keep words together. undefined: it cannot be said. */
export function commandText(argv: readonly string[]): string | undefined {
  if (argv.some((one) => /['"\\\n]/.test(one) || one === '')) return undefined;
  return `"${argv.map((one) => (/\s/.test(one) ? `'${one}'` : one)).join(' ')}"`;
}

/** Milliseconds as keepalived's seconds. */
export function seconds(ms: number): string {
  return String(ms / 1000);
}

/** `when(x, 'line')`: the line, or nothing. */
export function when(holds: boolean, ...written: readonly Written[]): readonly Written[] {
  return holds ? written : [];
}
