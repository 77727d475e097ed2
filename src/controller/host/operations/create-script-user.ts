/** Creates the system user `lvs-script` on a director. The agent runs check and notify scripts as this user. */
import { SCRIPT_USER } from '../desired/agent-units.ts';
import { type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

/** Creates the user that runs check and notify scripts. It has no home, shell or password. */
export const scriptUserOperation: Operation = {
  name: 'script user',
  done: 'created the user lvs-script',
  decide({ director }, { system }) {
    if (director === null || system.scriptUser) return { nothing: director === null ? 'not a director' : 'exists' };
    return toOperationResult(
      [{ sign: '+', what: `user ${SCRIPT_USER}`, why: 'this user runs check and notify scripts' }],
      [
        runCommand(
          'useradd',
          '--system',
          '--no-create-home',
          '--home-dir',
          '/nonexistent',
          '--shell',
          '/usr/sbin/nologin',
          SCRIPT_USER,
        ),
      ],
      'exists',
    );
  },
};
