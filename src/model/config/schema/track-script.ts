/** Schema of the topology section `scripts`, which defines the scripts that VRRP instances and announcements can track. */

import { intervalSchema, integer as storedInteger, timeoutSchema, unchecked } from '../field-schemas.ts';
import { withSchema } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { withLogic } from '../parser/record.ts';
import { duration, flag, integer, oneOf } from '../parser/scalars.ts';
import { argv } from '../parser/secrets-and-commands.ts';
import { perDirectorRecord } from './per-director.ts';
import { runAsFields } from './run-as.ts';

/**
 * Parses the weight of a VRRP tracker. The range is the same as in keepalived, and is large enough to move a priority
 * to any value from 1 to 254.
 */
export const trackerWeight = withSchema(integer(-253, 253), storedInteger(-254, 254));

export const onFailField = defaulted(
  oneOf('fault', 'hand_over'),
  'fault',
  'What happens while a tracker with weight 0 is down. With `fault`, the instance goes to FAULT, even on the last director. With `hand_over`, the VIPs move to a director whose trackers are up, and stay if there is none. This needs no preemption.',
  'The default is `fault`, because for a database no owner of the VIP is better than the wrong one.',
  'hand_over',
).storedIfSet('onFail');

export const roleField = defaulted(
  flag,
  'false',
  'Whether the tracker asks for a role, such as database primary. Only a director whose tracker is up can be MASTER. The others are BACKUP, which is no fault. The tracker must have weight 0.',
  'By default a tracker that is down is a fault.',
  'true',
).storedIfSet('role');

const runs = withSchema(integer(1, 100), storedInteger(1, 1_000));

const keys = {
  run: required(
    argv,
    'The command that the script runs: a list of a program and its arguments, or a string that Bash runs. Exit code 0 means that the script is up. The agent refuses to run the command as root if other users can modify the program.',
    '[/usr/bin/pgrep, nginx]',
  ).storedAs('run'),
  interval: defaulted(
    duration({ min: '100ms', max: '1h' }),
    '1s',
    'The time between two runs of the script.',
    'By default the script runs every second, so that a failure causes a failover within seconds.',
    '2s',
  ).storedAs('intervalMs', { schema: intervalSchema }),
  timeout: optional(
    duration({ min: '10ms', max: '1h' }),
    'the value of `interval`',
    'The time limit for one run of the script. A run that takes longer is killed and counts as failed.',
    '1s',
    'By default the time limit equals the interval, so that two runs of the script never overlap.',
  ),
  weight: defaulted(
    trackerWeight,
    '0',
    "How the script affects the VRRP instances that track it. If the weight is 0, an instance goes to FAULT while the script is down. A positive weight raises the instance's priority while the script is up. A negative weight lowers the priority while the script is down.",
    'The default weight 0 puts the instance into FAULT, because a director whose script fails should give up the VIPs regardless of its priority.',
    '-20',
  ).storedAs('weight', { schema: unchecked() }),
  reverse: defaulted(
    flag,
    'false',
    'Whether to invert the result of the script. If this key is true, exit code 0 means that the script is down.',
    'The result is not inverted by default, because exit code 0 normally means success.',
    'false',
  ).storedAs('reverse'),
  rise: defaulted(
    runs,
    '1',
    'How many runs in a row must succeed before a failed script counts as up again.',
    'By default one successful run is enough. Marking a script up too early does little harm, because a recovered director takes the VIPs back only if `preempt` is enabled.',
    '2',
  ).storedAs('rise'),
  fall: defaulted(
    runs,
    '2',
    'How many runs in a row must fail before the script counts as down.',
    'By default two runs must fail, because one slow run on a busy host should not cause a failover.',
    '3',
  ).storedAs('fall'),
  ...runAsFields,
  start: defaulted(
    oneOf('up', 'down', 'unknown'),
    'unknown',
    "The state of the script until its first results are known. After an agent restart this key does not apply, because the agent remembers the script's previous state.",
    "The default is `unknown`, so that a VRRP instance waits briefly for the script's result before the instance can become MASTER.",
    'down',
  ).storedAs('start'),
};

const fields = perDirectorRecord('a script', '{ lb2: { run: [ping, -c1, 192.0.2.11] } }', keys, Object.keys(keys));

export const script = withLogic(fields, { timeoutMs: timeoutSchema }, (raw) => ({
  timeoutMs: raw.timeout ?? raw.interval,
}));
