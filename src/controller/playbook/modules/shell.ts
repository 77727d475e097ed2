/** Runs a text by a shell of the host. */
import { lines, sh } from '../../transport/shell/sh-template.ts';
import { hostModule } from '../definition/module.ts';
import { commandResult, guard, inFolder, shellRun, WOULD_RUN } from '../host-scripts/run-command.ts';

export const shell = hostModule({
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
    return lines(inFolder(args), guard(args), check ? WOULD_RUN : null, sh`${input}${shellRun(cmd, executable)}`);
  },
  result: commandResult,
});
