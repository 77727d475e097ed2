/** Every command says what it does, and shows it: a person who reads --help can copy a line that works. */
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { CATALOGUE } from '../../../src/controller/commands/catalogue.ts';

function renderHelp(command: Command): string {
  let text = '';
  command.configureOutput({ writeOut: (part) => (text += part) });
  command.outputHelp();
  return text;
}

describe.each(CATALOGUE.map((entry) => [entry.name, entry] as const))('%s', (name, { load, summary }) => {
  it('has a description, and examples that begin with its own name', async () => {
    const command = await load();
    expect(summary).not.toBe('');
    expect(command.description()).toMatch(/^[A-Z].*\.$/s);
    const [, examples = ''] = renderHelp(command).split(/^Examples?:$/m);
    expect(examples).toMatch(new RegExp(`lvsctl ${name}\\b`));
  });

  it('describes all that is below it, and every option', async () => {
    const command = await load();
    for (const item of [command, ...command.commands]) {
      expect(item.description(), item.name()).not.toBe('');
      for (const { description, flags } of item.options) expect(description, flags).not.toBe('');
    }
  });
});
