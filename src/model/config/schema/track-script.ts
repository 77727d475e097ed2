/** Schema of `scripts`. */

import { defaulted, optional, record, required } from '../parser/combinators.ts';
import { duration, flag, integer, oneOf, text } from '../parser/scalars.ts';
import { argv } from '../parser/secrets-and-commands.ts';

export const userName = text('a user name', /^[a-z_][a-z0-9_-]{0,31}$/);

/**
 * The weight of a tracker. The range is the same as in keepalived, and is enough to move a priority anywhere within
 * 1–254.
 */
export const trackerWeight = integer(-253, 253);

export const script = record('a script', {
  run: required(
    argv,
    'The command to run. Exit code 0 means up. A command that runs as root is rejected if other users can modify it.',
    '[/usr/bin/pgrep, nginx]',
  ),
  interval: defaulted(
    duration({ min: '100ms', max: '1h' }),
    '1s',
    'The time between two runs of the script.',
    'A failure should cause a failover within seconds.',
    '2s',
  ),
  timeout: optional(
    duration({ min: '10ms', max: '1h' }),
    'the value of `interval`',
    'The time limit for one run of the script. A run that takes longer is killed and counts as failed.',
    '1s',
    'With this limit, runs never overlap.',
  ),
  weight: defaulted(
    trackerWeight,
    '0',
    'How the script affects the instances that track it. With 0, the instance goes to FAULT while the script is down. A positive weight raises the priority while the script is up. A negative weight lowers the priority while the script is down.',
    'A director whose service has failed should not hold the VIPs, regardless of priorities.',
    '-20',
  ),
  reverse: defaulted(
    flag,
    'false',
    'Inverts the result of the script, so that exit code 0 means down.',
    'By convention, exit code 0 means success.',
    'false',
  ),
  rise: defaulted(
    integer(1, 100),
    '1',
    'How many runs in a row must succeed before a failed script counts as up again.',
    'A quick recovery is safe, because it causes no failover unless `preempt` is enabled.',
    '2',
  ),
  fall: defaulted(
    integer(1, 100),
    '2',
    'How many runs in a row must fail before the script counts as down.',
    'One slow run on a busy host should not cause a failover.',
    '3',
  ),
  user: defaulted(
    userName,
    'lvs-script',
    'The user that runs the script.',
    'A tracking script needs no privileges. `lvsctl apply` creates this user.',
    'lvs-script',
  ),
  start: defaulted(
    oneOf('up', 'down', 'unknown'),
    'unknown',
    'The state that is assumed until the script has returned its first results. This setting does not apply when the agent restarts, because the agent keeps the previous state.',
    'With `unknown`, the instance waits briefly for the result of the script before it can become MASTER.',
    'down',
  ),
});
