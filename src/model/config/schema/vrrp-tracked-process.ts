/** Schema of a process tracker (`track.processes` of a VRRP instance or an announcement). */

import * as z from 'zod/mini';
import { durationSchema, type Infer, integer as storedInteger } from '../field-schemas.ts';
import { list, reportMismatch, withSchema } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { asStored, type ParsedRecord, record, type Stored, withLogic, withShortForm } from '../parser/record.ts';
import { duration, flag, integer, oneOf, text, textOrNumber } from '../parser/scalars.ts';
import { onFailField, roleField, trackerWeight } from './track-script.ts';

const words = list(withSchema(textOrNumber, z.string()));

/** One value with spaces is refused, because it is not clear whether it is one argument or several. */
const argumentList: typeof words = {
  ...words,
  parse: (raw, findings) =>
    raw.kind === 'scalar' && /\s/.test(raw.source)
      ? reportMismatch(raw, 'a list in which each argument is an item', findings)
      : words.parse(raw, findings),
};

const processName = text('the name of a process', /^[^\n]+$/);
const delay = duration({ min: '0s', max: '1h' });

const keys = {
  name: required(
    processName,
    'The name of the process, as `ps -e` shows it. With `full_command` or `args`, it is the first word of the command line, as `ps -ef` shows it.',
    'nginx',
  ).storedAs('name'),
  full_command: defaulted(
    flag,
    'false',
    'Whether `name` is compared with the first word of the command line instead of the name of the process.',
    'By default the name of the process is used, because servers such as nginx rewrite their command line.',
    'true',
  ),
  args: optional(
    argumentList,
    'any arguments',
    'The arguments that the process must have. This key implies `full_command`.',
    '[-f, /etc/haproxy/haproxy.cfg]',
  ).storedIfSet('args'),
  args_match: defaulted(
    oneOf('exact', 'leading', 'prefix'),
    'exact',
    'How `args` is compared. With `exact`, the process has no other arguments. With `leading`, more arguments may follow. `prefix` is like `leading`, but the last item of `args` needs to be only the start of its argument.',
    'The default is `exact`, so that a similar command does not count by accident.',
    'leading',
  ).storedIfSet('argsMatch'),
  quorum: optional(
    integer(0, 65_535),
    '1, or 0 with `quorum_max: 0`',
    'The number of matching processes that must run for the tracker to be up.',
    '2',
  ),
  quorum_max: optional(
    integer(0, 65_535),
    'no limit',
    'The tracker is down while more matching processes run than this number.',
    '8',
  ).storedIfSet('quorumMax'),
  delay: defaulted(
    delay,
    '0s',
    'How long the tracker keeps its state after processes have exited. A process that restarts within this time causes no failover.',
    'There is no delay by default, so that the exit of a process causes a failover at once.',
    '3s',
  ).storedAs('delayMs'),
  fork_delay: optional(
    delay,
    'the value of `delay`',
    'How long the tracker keeps its state after processes have started.',
    '10s',
  ),
  reverse: defaulted(
    flag,
    'false',
    'Whether to invert the state. If this key is true, the tracker counts as down while the process runs.',
    'The state is not inverted by default, because a tracked process is normally one that must run.',
    'false',
  ).storedAs('reverse'),
};

const EXPECTED = 'a process with its settings';
const SHORT_FORM = 'the name of a process, or { name, … }';
const computedShape = {
  fullCommand: z.optional(z.literal(true)),
  quorum: storedInteger(0, 65_535),
  forkDelayMs: durationSchema,
};

function compute(raw: ParsedRecord<typeof keys>): Stored<typeof computedShape> {
  return {
    ...((raw.full_command || raw.args !== undefined) && { fullCommand: true as const }),
    quorum: raw.quorum ?? (raw.quorum_max === 0 ? 0 : 1),
    forkDelayMs: raw.fork_delay ?? raw.delay,
  };
}

/** The tracker of an announcement, which has no priority to change. */
export const watchedProcess = asStored(
  withLogic(withShortForm(SHORT_FORM, record(EXPECTED, keys)), computedShape, compute),
);
export type TrackedProcessConfig = Infer<typeof watchedProcess.schema>;

const vrrpKeys = record(EXPECTED, {
  ...keys,
  weight: defaulted(
    trackerWeight,
    '0',
    'How the tracked process affects the VRRP instance. If the weight is 0, the instance goes to FAULT while the tracker is down. A positive weight raises the priority while the tracker is up. A negative weight lowers the priority while the tracker is down.',
    'The default weight 0 puts the instance into FAULT, because a director without the process should give up the VIPs regardless of its priority.',
    '-30',
  ).storedAs('weight'),
  on_fail: onFailField,
  role: roleField,
});

export const trackedProcess = asStored(withLogic(withShortForm(SHORT_FORM, vrrpKeys), computedShape, compute));
export type VrrpProcessConfig = Infer<typeof trackedProcess.schema>;
