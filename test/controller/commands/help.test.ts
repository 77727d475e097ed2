/** Checks that the --help of every command has descriptions and examples. */
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { CATALOGUE } from '../../../src/controller/commands/command-list.ts';

function renderHelp(command: Command): string {
  let text = '';
  command.configureOutput({ writeOut: (part) => (text += part) });
  command.outputHelp();
  return text;
}

describe.each(CATALOGUE.map((entry) => [entry.name, entry] as const))('%s', (name, { load, summary }) => {
  it('has a description and examples that use the command', async () => {
    const command = await load();
    expect(summary).not.toBe('');
    expect(command.description()).toMatch(/^[A-Z].*\.$/s);
    const [, examples = ''] = renderHelp(command).split(/^Examples?:$/m);
    expect(examples).toMatch(new RegExp(`lvsctl ${name}\\b`));
  });

  it('describes every subcommand and option', async () => {
    const command = await load();
    for (const item of [command, ...command.commands]) {
      expect(item.description(), item.name()).not.toBe('');
      for (const { description, flags } of item.options) expect(description, flags).not.toBe('');
    }
  });
});
