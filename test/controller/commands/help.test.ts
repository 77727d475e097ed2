/** Checks that the --help of every command has descriptions and examples. */
import type { Command } from 'commander';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { CATALOGUE, COMMAND_GROUPS } from '../../../src/controller/commands/command-list.ts';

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

describe('lvsctl', () => {
  const run = async (...args: string[]) =>
    (await execa(process.execPath, [`${import.meta.dirname}/../../../src/cli.ts`, ...args])).stdout;

  it('lists each command under its task in --help', async () => {
    const sections = (await run('--help')).split('\n\n');
    const listed = COMMAND_GROUPS.map(({ task }) =>
      sections.find((section) => section.startsWith(`${task}:`))?.match(/(?<=^ {2})[\w-]+/gm),
    );
    expect(listed).toEqual(COMMAND_GROUPS.map(({ commands }) => commands.map(({ name }) => name)));
    expect(sections.filter((section) => section.startsWith('Commands:'))).toEqual([]);
  });

  it.each(['drain', 'lab up'])('prints the same text for `help %s` as for --help', async (command) => {
    const words = command.split(' ');
    const [help, option] = await Promise.all([run('help', ...words), run(...words, '--help')]);
    expect(help).toContain(`Usage: lvsctl ${command} `);
    expect(help).toBe(option);
  });
});
