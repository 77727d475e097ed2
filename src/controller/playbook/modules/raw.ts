/** The `raw` module runs a command line in a shell, without `chdir`, `creates` or `removes`. */
import { joinShellLines } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { EXIT_IN_CHECK_MODE, runInShell, toCommandResult } from '../host-scripts/run-command.ts';

export const raw = defineHostModule({
  name: 'raw',
  freeForm: 'cmd',
  arguments: { cmd: { type: 'str', required: true }, executable: { type: 'str', default: '/bin/sh' } },
  step: ({ cmd, executable }, { check }) =>
    joinShellLines(check ? EXIT_IN_CHECK_MODE : null, runInShell(cmd, executable)),
  result: toCommandResult,
});
