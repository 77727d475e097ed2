/** Splits the `console` blocks of the manual into commands with their output, and compares output. */

/** The pages whose examples need hosts. test/lab/manual.test.ts runs them. */
export const LAB_PAGES = { walkthrough: 'docs/lab.md', plan: 'docs/plan-and-apply.md', readme: 'README.md' };

export function parseConsoleBlock(body: string) {
  const [before, ...examples] = body.split(/^\$ /m);
  if (before !== '') throw new Error(`a console block must start with "$ ":\n${body}`);
  return examples.map((example) => {
    const [command = '', ...output] = example.trimEnd().split('\n');
    return { command, output: output.join('\n') };
  });
}

/** `…` matches any text in a line, and a line with only `…` matches any lines. Spaces after `…` and at the end are ignored. */
export function toOutputPattern(output: string): RegExp {
  const quote = (text: string) => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const lines = output
    .split('\n')
    .map((line) => (line === '…' ? '(?:.*\\n)*?' : `${line.split(/… */).map(quote).join('.*')} *\\n`));
  return new RegExp(output === '' ? '^$' : `^${lines.join('')}$`);
}
