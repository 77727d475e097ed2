/** The `shell` module runs a script in a shell on the host. */
import { joinShellLines, sh } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import {
  changeDirectory,
  EXIT_IN_CHECK_MODE,
  runInShell,
  skipIfDone,
  toCommandResult,
} from '../host-scripts/run-command.ts';

export const shell = defineHostModule({
  name: 'shell',
  freeForm: 'cmd',
  arguments: {
    cmd: { type: 'str', required: true },
    chdir: { type: 'str' },
    creates: { type: 'str' },
    removes: { type: 'str' },
    executable: { type: 'str', default: '/bin/sh' },
    stdin: { type: 'str' },
    stdin_add_newline: { type: 'bool', default: true },
  },
  step({ cmd, stdin, stdin_add_newline, executable, ...args }, { check }) {
    const input = stdin === undefined ? null : sh`printf %s ${`${stdin}${stdin_add_newline ? '\n' : ''}`} | `;
    return joinShellLines(
      changeDirectory(args),
      skipIfDone(args),
      check ? EXIT_IN_CHECK_MODE : null,
      sh`${input}${runInShell(cmd, executable)}`,
    );
  },
  result: toCommandResult,
});
