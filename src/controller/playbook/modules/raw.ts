/** Runs a text by the login's shell, and nothing around it. */
import { lines } from '../../transport/shell/sh-template.ts';
import { hostModule } from '../definition/module.ts';
import { commandResult, shellRun, WOULD_RUN } from '../host-scripts/run-command.ts';

export const raw = hostModule({
  name: 'raw',
  freeForm: 'cmd',
  arguments: { cmd: { type: 'str', required: true }, executable: { type: 'str', default: '/bin/sh' } },
  step: ({ cmd, executable }, { check }) => lines(check ? WOULD_RUN : null, shellRun(cmd, executable)),
  result: commandResult,
});
