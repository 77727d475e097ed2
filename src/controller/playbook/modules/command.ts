/** Runs a program without a shell. */
import { renderForWire } from '../../transport/shell/render-command.ts';
import { lines } from '../../transport/shell/sh-template.ts';
import { hostModule } from '../definition/module.ts';
import { splitWords } from '../definition/split-command-line.ts';
import { commandResult, guard, inFolder, WOULD_RUN } from '../host-scripts/run-command.ts';

export const command = hostModule({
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
  conflict: (written) =>
    written.has('cmd') === written.has('argv') ? 'takes either a command line (cmd) or its words (argv)' : null,
  step(args, { check }) {
    const argv = args.argv ?? splitWords(args.cmd ?? '');
    if (argv === null) return 'a quote in the command line is not closed';
    if (argv.length === 0) return 'there is no command to run';
    const input = args.stdin === undefined ? undefined : `${args.stdin}${args.stdin_add_newline ? '\n' : ''}`;
    const run = { shell: renderForWire({ kind: 'run', argv, ...(input === undefined ? {} : { stdin: input }) }) };
    return lines(inFolder(args), guard(args), check ? WOULD_RUN : null, run);
  },
  result: commandResult,
});
