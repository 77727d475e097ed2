/** Checks the commands in the manual against the programs' own definitions. No command runs. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Command, CommanderError } from 'commander';
import { expect, it } from 'vitest';
import { runCtl } from '../../src/agent/api/ctl-command.ts';
import { CATALOGUE } from '../../src/controller/commands/command-list.ts';
import { rootCommand } from '../../src/controller/commands/root-command.ts';
import { explainKey } from '../../src/model/config/explain-keys.ts';
import { isFindingCode } from '../../src/model/finding-table.ts';
import { splitCommandLine } from '../../src/model/split-command-line.ts';
import { BENCHMARKS } from '../bench/benchmarks.ts';
import { listBlocks, PAGES, ROOT, read, readProse } from './pages.ts';

/** A program, and its arguments up to a comment, a pipe, a redirection, or the two spaces before an explanation. */
const INVOCATION =
  /(?<=^ *|[(&|$] ?|-- |sudo |bin\/)(lvsctl|lvs-agent ctl|npm run) ((?:'[^']*'|"[^"]*"|(?! {2})[^#|>&;)\n])+)/gm;
/** A sentence may leave out `lvsctl`, as in `apply --limit`. */
const SHORT_FORM = new RegExp(`^(?=(?:${CATALOGUE.map(({ name }) => name).join('|')}) (?:\\w+ )?--)`);
const PLACEHOLDER = /^[A-Z]+$/;

/** A sentence may name a command or an option without its arguments. */
const INCOMPLETE = ['missingArgument', 'optionMissingArgument', 'help'].map((code) => `commander.${code}`);

/** Keeps the parser of a command and its subcommands, but removes their actions and output. */
function removeActions(command: Command): Command {
  command.exitOverride().configureOutput({ writeOut: () => {}, writeErr: () => {} });
  for (const child of command.commands) removeActions(child);
  return command.commands.length === 0 || command.registeredArguments.length > 0 ? command.action(() => {}) : command;
}

async function checkLvsctl(args: readonly string[], isComplete: boolean) {
  const program = rootCommand();
  for (const { load } of CATALOGUE) program.addCommand(await load());
  const key = args[0] === 'explain' && !isFindingCode(args[1]) ? args[1] : undefined;
  if (key !== undefined && !PLACEHOLDER.test(key) && explainKey(key).found.length === 0) return `unknown key ${key}`;
  try {
    await removeActions(program).parseAsync([...args], { from: 'user' });
    return null;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    const isPlaceholder = /(argument|command|value) '[A-Z]+'/.test(error.message);
    return error.exitCode === 0 || isPlaceholder || (!isComplete && INCOMPLETE.includes(error.code))
      ? null
      : error.message;
  }
}

/** The socket does not exist, so a valid command fails with another exit code than 64. */
async function checkCtl(args: readonly string[], isComplete: boolean) {
  const attempts = isComplete ? [args] : [args, [...args, 'web1'], [...args, 'start']];
  const codes = await Promise.all(attempts.map((words) => runCtl('/dev/null/socket', words, () => {})));
  return codes.every((code) => code === 64) ? 'wrong usage' : null;
}

function checkNpmScript([script = '', , first]: readonly string[]) {
  if (!Object.hasOwn(JSON.parse(read('package.json')).scripts, script)) return `unknown script ${script}`;
  if (script !== 'bench' || first === undefined || PLACEHOLDER.test(first)) return null;
  return Object.hasOwn(BENCHMARKS, first) ? null : `unknown benchmark ${first}`;
}

async function findErrors(text: string, isComplete: boolean): Promise<string[]> {
  const errors: string[] = [];
  for (const [command, program, rest = ''] of text.replaceAll(/ *\\\n */g, ' ').matchAll(INVOCATION)) {
    const args = splitCommandLine(rest);
    if (args === null) {
      errors.push(`${command}: a quote is not closed`);
      continue;
    }
    const missing = args.find((arg) => /^(inventory|playbooks|test)\//.test(arg) && !existsSync(join(ROOT, arg)));
    const check = program === 'lvsctl' ? checkLvsctl : program === 'npm run' ? checkNpmScript : checkCtl;
    const error = missing === undefined ? await check(args, isComplete) : `no file ${missing}`;
    if (error !== null) errors.push(`${command.trim()}: ${error}`);
  }
  return errors;
}

/** The command reference has the examples of `--help` in `text` blocks. The other `text` blocks there show the usage. */
function listCommandBlocks(page: string): string[] {
  const help = page.endsWith('/cli.md') ? listBlocks(page, 'text') : [];
  return [
    ...listBlocks(page, 'sh').map(({ body }) => body),
    ...listBlocks(page, 'console').flatMap(({ body }) => body.match(/^\$ .*/gm) ?? []),
    ...help.flatMap(({ body }) => body.match(/^ {2}lvsctl .*/gm) ?? []),
  ];
}

it.each(PAGES)('%s has only commands that the programs accept', async (page) => {
  // A span that ends in a colon and a space is the start of a stored text, such as the reason of a drain.
  const spans = [...readProse(page).matchAll(/`([^`]+)`/g)]
    .filter(([span]) => !span.endsWith(': `'))
    .map(([, code = '']) => code.replaceAll(/\s+/g, ' ').replace(SHORT_FORM, 'lvsctl '));
  const errors = [
    ...(await findErrors(listCommandBlocks(page).join('\n'), true)),
    ...(await findErrors(spans.join('\n'), false)),
  ];
  expect(errors).toEqual([]);
});

it.each([
  'lvsctl aply',
  'sudo lvsctl aply',
  'lvsctl drain web1 \\\n  --now',
  "lvsctl drain web1 --reason 'disk",
  'lvsctl apply --yess    # a comment',
  '$ lvsctl drain',
  'lvsctl lock free',
  'lvsctl drain web1 --on-timeout wait',
  'pass show sudo | lvsctl apply --limit',
  'lvsctl explain services.schedular',
  'lvsctl plan inventory/topologies/missing.yaml',
  'lvs-agent ctl drain web1 --now',
  'npm run benchmark',
  'npm run bench -- speed',
])('reports %s', async (command) => {
  expect(await findErrors(command, true)).toHaveLength(1);
});
