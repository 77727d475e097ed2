/** Schema of `notify` and `alert` for VRRP instances and sync groups. */

import * as z from 'zod/mini';
import { type Argv, type Infer, intervalSchema, nameSchema, timeoutSchema } from '../field-schemas.ts';
import { reportMismatch, withSchema } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { asStored, record, type Stored, withLogic } from '../parser/record.ts';
import { duration, flag, integer, text } from '../parser/scalars.ts';
import { argv } from '../parser/secrets-and-commands.ts';
import { buildKeywordSchema, readKeyword } from '../parser/spellings.ts';
import { type RunAs, runAsFields } from './run-as.ts';

const command = (when: string, exampleArgument: string) =>
  optional(argv, 'no command', `The command to run ${when}.`, `[/usr/local/bin/announce, ${exampleArgument}]`);

/**
 * The default time limit of a notify command. A command that runs longer is assumed to hang, because typical commands
 * only announce an address to a router or a cloud API.
 */
export const DEFAULT_NOTIFY_TIMEOUT_MS = 30_000;

const limit = duration({ min: '1s', max: '1d' });
const TIMEOUT = `${limit.expected}, or none`;

const timeout = defaulted<number | 'none', '30s'>(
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

const timeoutShape = {
  /** The time limit of a command, if it is not the default. */
  timeoutMs: z.optional(timeoutSchema),
  /** Set if the commands have no time limit. */
  timeout: z.optional(z.literal('none')),
};

function storeTimeout({ timeout }: { readonly timeout: number | 'none' }): Stored<typeof timeoutShape> {
  if (timeout === DEFAULT_NOTIFY_TIMEOUT_MS) return {};
  return timeout === 'none' ? { timeout } : { timeoutMs: timeout };
}

/** The settings that all commands of one `notify` section share. */
export type NotifyOptions = RunAs & Stored<typeof timeoutShape>;

export const confirm = record('{ run, interval }', {
  run: required(
    argv,
    'The command that tells whether the work of the `master` command is still in place. Exit code 0 means yes, 1 means no, and every other result means unknown.',
    '[/usr/local/bin/has-address]',
  ).storedAs('run'),
  interval: defaulted(
    duration({ min: '1s', max: '1d' }),
    '60s',
    'The time between two runs. The command runs more often just after the `master` command.',
    'One request per minute stays far below the rate limits of the usual providers.',
    '20s',
  ).storedAs('intervalMs', { schema: intervalSchema }),
});

const notifyKeys = record('commands to run on state transitions', {
  master: command('when the instance or sync group becomes MASTER', 'up').storedAs('master'),
  backup: command('when the instance or sync group becomes BACKUP', 'down').storedAs('backup'),
  fault: command('when the instance or sync group goes to FAULT', 'fault').storedAs('fault'),
  stop: command(
    'when the instance or sync group stops. An instance or group stops when it is removed from the configuration, or when the agent is stopped (but not when the agent is restarted)',
    'stop',
  ).storedAs('stop'),
  any: command(
    'on every VRRP state transition. It runs after the command for the specific state (such as `master`). As in keepalived, the agent appends four arguments: the type (INSTANCE or GROUP), the name, the new state (MASTER, BACKUP, FAULT or STOP), and the priority (0 for a group)',
    'any',
  ).storedAs('any'),
  lower_priority: command(
    'on a MASTER that hears another MASTER and stays MASTER, as at the end of a split brain. Use it to reclaim something outside the cluster, such as a floating IP address. The command can run several times for one split brain, and also after preemption',
    'reclaim',
  ).storedIfSet('lowerPriority'),
  name: optional(
    withSchema(text('a name of at most 255 characters', /^[^\0]{1,255}$/), nameSchema),
    'the name of the instance or sync group',
    'The name that the `any` command gets as its second argument.',
    'VI_1',
  ).storedIfSet('name'),
  retries: defaulted(
    integer(0, 100),
    '0',
    'How often a failed `master` command runs again, as long as the director is MASTER. The pause starts at 1s and doubles, up to 60s. This also applies to the `any` command for the state MASTER.',
    'By default a command runs once, because it may not be safe to repeat.',
    '5',
  ).storedIfSet('retries'),
  confirm: optional(
    asStored(confirm),
    'no confirmation',
    'A command that the MASTER runs regularly, for example to ask a provider whether the address is still here. The answer no runs the `master` command again. An unknown answer is only an alarm.',
    '{ run: [/usr/local/bin/has-address] }',
  ).storedIfSet('confirm'),
  ...runAsFields,
  timeout,
});

export const notify = asStored(withLogic(notifyKeys, timeoutShape, storeTimeout));
export type NotifyConfig = Infer<typeof notify.schema>;

export function listNotifyCommands(notify: NotifyConfig): Argv[] {
  const { master, backup, fault, stop, any, lowerPriority, confirm } = notify;
  return [master, backup, fault, stop, any, lowerPriority, confirm?.run].filter((run) => run != null);
}

export const notifyField = defaulted(
  notify,
  '{}',
  'Commands to run on VRRP state transitions. They run one at a time, in order, each for at most `timeout`. When a command exits, its child processes are killed, unless `unconfined` is set. Each command gets the environment variables LVS_CLUSTER, LVS_DIRECTOR, LVS_TYPE, LVS_NAME, LVS_STATE, LVS_FROM, LVS_PRIORITY, LVS_CAUSE, LVS_TIME and LVS_VIPS.',
  'No notify commands run by default, because they depend on your environment.',
  '{ master: [/usr/local/bin/announce, up] }',
)
  .storedAs('notify')
  .perDirector();

const realserverCommand = (state: string) =>
  optional(
    argv,
    'no command',
    `The command to run when a realserver of the service goes ${state}.`,
    `[/usr/local/bin/rs, ${state}]`,
  );

const realserverKeys = record('{ up, down, user, group, unconfined, env, timeout }', {
  up: realserverCommand('up').storedAs('up'),
  down: realserverCommand('down').storedAs('down'),
  ...runAsFields,
  timeout,
});

export const realserverNotify = asStored(withLogic(realserverKeys, timeoutShape, storeTimeout));

export const alertField = defaulted(
  flag,
  'true',
  'Whether the agent sends an alert when the VRRP state changes, when a command for the state MASTER fails, or when a tracker with `on_fail: hand_over` goes down. Alerts are sent only if the top-level `alerts` section is set.',
  'VRRP state changes are sent by default, because an operator who configures alerts normally wants to know about failovers.',
  'false',
)
  .storedAs('alert')
  .perDirector();
