/** Sends a program of this machine, runs it on the host, and takes it away again. */
import { lines, sh } from '../../transport/shell/sh-template.ts';
import { hostModule } from '../definition/module.ts';
import { splitWords } from '../definition/split-command-line.ts';
import { commandResult, guard, inFolder, WOULD_RUN } from '../host-scripts/run-command.ts';
import { contentOf } from '../host-scripts/write-file.ts';

export const script = hostModule({
  name: 'script',
  freeForm: 'cmd',
  arguments: {
    cmd: { type: 'str', required: true },
    chdir: { type: 'str' },
    creates: { type: 'str' },
    removes: { type: 'str' },
    executable: { type: 'str' },
  },
  files: ({ cmd }) => [{ name: splitWords(cmd)?.[0] ?? '', folder: 'files' }],
  step({ cmd, executable, ...args }, { check, file }) {
    const [name, ...words] = splitWords(cmd) ?? [];
    if (name === undefined) return 'there is no program to run, or a quote is not closed';
    const program = file(name);
    if (program.below !== undefined) return `${name} is a folder`;
    return lines(
      inFolder(args),
      guard(args),
      check ? WOULD_RUN : null,
      sh`lvs_program=$(mktemp) || exit
trap 'rm -f -- "$lvs_program"' EXIT
{ ${contentOf(program)}; } >"$lvs_program" && chmod 700 "$lvs_program" || exit`,
      sh`${executable?.split(' ') ?? []} "$lvs_program" ${words}`,
    );
  },
  result: commandResult,
});
