/** The `command` module runs a program without a shell. */
import { renderForShell } from '../../transport/shell/render-command.ts';
import { joinShellLines } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { splitCommandLine } from '../definition/split-command-line.ts';
import { changeDirectory, EXIT_IN_CHECK_MODE, skipIfDone, toCommandResult } from '../host-scripts/run-command.ts';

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
    const input = args.stdin === undefined ? undefined : `${args.stdin}${args.stdin_add_newline ? '\n' : ''}`;
    const run = { shell: renderForShell({ kind: 'run', argv, ...(input === undefined ? {} : { stdin: input }) }) };
    return joinShellLines(changeDirectory(args), skipIfDone(args), check ? EXIT_IN_CHECK_MODE : null, run);
  },
  result: toCommandResult,
});
