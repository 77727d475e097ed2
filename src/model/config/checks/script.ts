/** The script check. */
import { defaulted, required } from '../parser/keys.ts';
import { flag } from '../parser/scalars.ts';
import { argv } from '../parser/secrets-and-commands.ts';
import { runAsFields } from '../schema/run-as.ts';
import { formatCommand } from '../shell-command.ts';
import { checkRecord, defineCheck, listTargetKeys } from './check-kind.ts';

export const scriptCheck = defineCheck({
  keys: checkRecord('a script check', {
    script: required(
      argv,
      "Script check: runs this command on the director for each realserver, with the realserver's address in the environment variable LVS_ADDRESS. Exit code 0 means that the realserver is up. If the command times out, its process group is killed and the check fails. The agent refuses to run the command as root if other users can modify the program.",
      '[/usr/local/bin/check-app]',
    ).storedAs('run'),
    sets_weight: defaulted(
      flag,
      'false',
      "Lets the script's exit code set the realserver's weight, like keepalived's misc_dynamic. Exit code 0 means up, with the configured weight. Exit code 1 means down. An exit code N from 2 to 255 means up, with weight N minus 2. If several checks set a weight, the lowest weight applies. A drain, or a weight set by an operator, overrides the weight from the script.",
      'By default a script cannot change the weight, because weights normally come from the topology.',
      'true',
    ).storedAs('setsWeight'),
    ...runAsFields,
  }),
  protocol: null,
  isExpensive: () => true,
  describeProbe: ({ run }, endpoint) => `script ${formatCommand(run)} for ${endpoint}`,
  findProblem(_options, target) {
    const ignored = listTargetKeys(target, ['port', 'from', 'mark']);
    const message = `${ignored} cannot be used in a script check, because the script opens its own connections`;
    const expected = 'a script check without these keys; pass their values as arguments of the command instead';
    return ignored === '' ? undefined : [message, expected];
  },
});
