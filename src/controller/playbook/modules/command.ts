/** The `command` module runs a program without a shell. It expands `~` and `$NAME` in each word. */

import { splitCommandLine } from '../../../model/split-command-line.ts';
import { joinShellLines, sh } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { changeDirectory, EXIT_IN_CHECK_MODE, skipIfDone, toCommandResult } from '../host-scripts/run-command.ts';
import { quoteExpanding } from '../host-scripts/write-file.ts';

export const command = defineHostModule({
  name: 'command',
  freeForm: 'cmd',
  arguments: {
    cmd: { type: 'str' },
    argv: { type: 'list' },
    chdir: { type: 'str' },
    creates: { type: 'str' },
    removes: { type: 'str' },
    stdin: { type: 'str' },
    stdin_add_newline: { type: 'bool', default: true },
  },
  conflict: (written) => (written.has('cmd') === written.has('argv') ? 'requires exactly one of cmd and argv' : null),
  step(args, { check }) {
    const argv = args.argv ?? splitCommandLine(args.cmd ?? '');
    if (argv === null) return 'missing closing quote in the command line';
    if (argv.length === 0) return 'the command is empty';
    const input =
      args.stdin === undefined ? null : sh`printf %s ${`${args.stdin}${args.stdin_add_newline ? '\n' : ''}`} | `;
    // With exec, the shell does not use its own version of a program such as echo.
    const run = sh`${input}exec ${{ shell: argv.map((word) => quoteExpanding(word).shell).join(' ') }}`;
    return joinShellLines(changeDirectory(args), skipIfDone(args), check ? EXIT_IN_CHECK_MODE : null, run);
  },
  result: toCommandResult,
});
