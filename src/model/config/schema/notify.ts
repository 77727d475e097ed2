/** Schema of `notify` and `alert` for VRRP instances and sync groups. */

import { defaulted, optional, record, reportMismatch } from '../parser/combinators.ts';
import { duration, flag, text } from '../parser/scalars.ts';
import { argv } from '../parser/secrets-and-commands.ts';
import { buildKeywordSchema, readKeyword } from '../parser/spellings.ts';
import { runAsFields } from './run-as.ts';

const command = (when: string, exampleArgument: string) =>
  optional(argv, 'no command', `The command to run ${when}.`, `[/usr/local/bin/announce, ${exampleArgument}]`);

const limit = duration({ min: '1s', max: '1d' });
const TIMEOUT = `${limit.expected}, or none`;

const timeout = defaulted<number | 'none'>(
  {
    ...limit,
    expected: TIMEOUT,
    json: { anyOf: [limit.json, buildKeywordSchema(['none'])] },
    parse: (raw, findings) => {
      if (raw.kind !== 'scalar' || /^\d/.test(raw.source)) return limit.parse(raw, findings);
      return readKeyword(raw, ['none']) ?? reportMismatch(raw, TIMEOUT, findings);
    },
  },
  '30s',
  'The time after which a notify command is killed. With `none`, the command keeps running, and the next command starts after 30s.',
  'By default a command is killed after 30s, because a command that hangs would delay those for later state changes.',
  '5m',
);

const notify = record('commands to run on state transitions', {
  master: command('when the instance or sync group becomes MASTER', 'up'),
  backup: command('when the instance or sync group becomes BACKUP', 'down'),
  fault: command('when the instance or sync group goes to FAULT', 'fault'),
  stop: command(
    'when the instance or sync group stops. An instance or group stops when it is removed from the configuration, or when the agent is stopped (but not when the agent is restarted)',
    'stop',
  ),
  any: command(
    'on every VRRP state transition. It runs after the command for the specific state (such as `master`). As in keepalived, the agent appends four arguments: the type (INSTANCE or GROUP), the name, the new state (MASTER, BACKUP, FAULT or STOP), and the priority (0 for a group)',
    'any',
  ),
  lower_priority: command(
    'on a MASTER that hears another MASTER and keeps its role, as at the end of a split brain. Use it to reclaim something outside the cluster, such as a floating IP address. The command can run several times for one split brain, and also after preemption',
    'reclaim',
  ),
  name: optional(
    text('a name of at most 255 characters', /^[^\0]{1,255}$/),
    'the name of the instance or sync group',
    'The name that the `any` command gets as its second argument.',
    'VI_1',
  ),
  ...runAsFields,
  timeout,
});

export const notifyField = defaulted(
  notify,
  '{}',
  'Commands to run on VRRP state transitions. They run one at a time, in order, each for at most `timeout`. When a command exits, its child processes are killed, unless `unconfined` is set. Each command gets the environment variables LVS_CLUSTER, LVS_DIRECTOR, LVS_TYPE, LVS_NAME, LVS_STATE, LVS_FROM, LVS_PRIORITY, LVS_CAUSE, LVS_TIME and LVS_VIPS.',
  'No notify commands run by default, because they depend on your environment.',
  '{ master: [/usr/local/bin/announce, up] }',
);
const realserverCommand = (state: string) =>
  optional(
    argv,
    'no command',
    `The command to run when a realserver of the service goes ${state}.`,
    `[/usr/local/bin/rs, ${state}]`,
  );

export const realserverNotify = record('{ up, down, user, group, unconfined, timeout }', {
  up: realserverCommand('up'),
  down: realserverCommand('down'),
  ...runAsFields,
  timeout,
});

export const alertField = defaulted(
  flag,
  'true',
  'Whether the agent sends an alert when the VRRP state changes. Alerts are sent only if the top-level `alerts` section is set.',
  'VRRP state changes are sent by default, because an operator who configures alerts normally wants to know about failovers.',
  'false',
);
