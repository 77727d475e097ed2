/** The file check. */

import { required } from '../parser/keys.ts';
import { absolutePath } from '../parser/scalars.ts';
import { checkRecord, defineCheck, listTargetKeys } from './check-kind.ts';

export const fileCheck = defineCheck({
  keys: checkRecord('a file check', {
    file: required(
      absolutePath,
      'File check: passes while this file exists on the director. If the agent cannot access the file, the check fails.',
      '/run/app.up',
    ).storedAs('path'),
  }),
  protocol: null,
  describeProbe: ({ path }) => `file ${path}`,
  findProblem(_options, target) {
    const ignored = listTargetKeys(target, ['connect', 'port', 'from', 'mark']);
    const message = `${ignored} cannot be used in a file check, which only looks for a file on the director`;
    return ignored === '' ? undefined : [message, 'only the `file` path and timing keys such as `interval`'];
  },
});
