/** The `script` module uploads a local script, runs it on the host and deletes it. */
import { joinShellLines, sh } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { splitCommandLine } from '../definition/split-command-line.ts';
import { changeDirectory, EXIT_IN_CHECK_MODE, skipIfDone, toCommandResult } from '../host-scripts/run-command.ts';
import { printContent } from '../host-scripts/write-file.ts';

export const script = defineHostModule({
  name: 'script',
  freeForm: 'cmd',
  arguments: {
    cmd: { type: 'str', required: true },
    chdir: { type: 'str' },
    creates: { type: 'str' },
    removes: { type: 'str' },
    executable: { type: 'str' },
  },
  files: ({ cmd }) => [{ name: splitCommandLine(cmd)?.[0] ?? '', folder: 'files' }],
  step({ cmd, executable, ...args }, { check, file }) {
    const [name, ...words] = splitCommandLine(cmd) ?? [];
    if (name === undefined) return 'the command line is empty or is missing a closing quote';
    const program = file(name);
    if (program.entries !== undefined) return `cannot run ${name}: it is a directory`;
    return joinShellLines(
      changeDirectory(args),
      skipIfDone(args),
      check ? EXIT_IN_CHECK_MODE : null,
      sh`lvs_program=$(mktemp) || exit
trap 'rm -f -- "$lvs_program"' EXIT
{ ${printContent(program)}; } >"$lvs_program" && chmod 700 "$lvs_program" || exit`,
      sh`${executable?.split(' ') ?? []} "$lvs_program" ${words}`,
    );
  },
  result: toCommandResult,
});
