/**
 * Builds the notify commands for one state change. The command for the new state comes first, with its configured
 * arguments. The command set in `any` follows, with the four arguments that keepalived passes. Does no I/O.
 */

import type { Argv } from '../../../model/config/field-schemas.ts';
import { DEFAULT_NOTIFY_TIMEOUT_MS, type NotifyOptions } from '../../../model/config/schema/notify.ts';
import { pickRunAs } from '../../../model/config/schema/run-as.ts';
import { appendArguments } from '../../../model/config/shell-command.ts';
import { toSingleLine } from '../../../model/single-line-text.ts';
import type { Program } from '../../runtime/script-runner.ts';
import type { NotifiedState, VrrpSubject } from '../instances-and-sync-groups.ts';
import type { StateChange } from '../state-changes.ts';
import type { ServiceSubject } from './quorums-and-realservers.ts';
import type { AnyStateChange } from './state-change-queue.ts';

/** The longest delay of a Node.js timer, almost 25 days. */
const MAX_TIMER_MS = 2 ** 31 - 1;

type StateCommandName = 'master' | 'backup' | 'fault' | 'stop';
export type CommandName = StateCommandName | 'any' | 'lower_priority' | 'confirm' | keyof ServiceSubject['commands'];

export interface NotifyCommand {
  readonly name: CommandName;
  readonly program: Program;
}

export interface NotificationOrigin {
  readonly cluster: string;
  readonly director: string;
}

const COMMAND_BY_STATE: Readonly<Record<Exclude<NotifiedState, 'UP' | 'DOWN'>, StateCommandName>> = {
  MASTER: 'master',
  BACKUP: 'backup',
  FAULT: 'fault',
  STOP: 'stop',
};

/**
 * Returns the notify commands to run for a state change.
 * @param from - the last notified state, or null if no state has been notified
 */
export function buildNotifyCommands(
  change: AnyStateChange,
  from: NotifiedState | null,
  origin: NotificationOrigin,
): NotifyCommand[] {
  const { subject } = change;
  const [named, options] = isServiceSubject(subject)
    ? [getServiceCommands(subject, change.to, from), subject.options]
    : [getVrrpCommands(subject, change), subject.notify];
  return toPrograms(named, options, buildEnvironment(change, from, origin));
}

export function buildLowerPriorityCommands(event: StateChange, origin: NotificationOrigin): NotifyCommand[] {
  const { notify } = event.subject;
  const named = notify.lowerPriority ? [{ name: 'lower_priority', run: notify.lowerPriority } as const] : [];
  return toPrograms(named, notify, buildEnvironment(event, 'MASTER', origin));
}

/** The command always has a time limit, because its answer is needed. */
export function buildConfirmCommand(change: StateChange, origin: NotificationOrigin): NotifyCommand | undefined {
  const { timeout: _, ...notify } = change.subject.notify;
  const named = notify.confirm ? [{ name: 'confirm', run: notify.confirm.run } as const] : [];
  return toPrograms(named, notify, buildEnvironment(change, 'MASTER', origin))[0];
}

function toPrograms(
  named: readonly NamedCommand[],
  options: NotifyOptions,
  environment: Readonly<Record<string, string>>,
): NotifyCommand[] {
  return named.map(({ name, run }) => ({
    name,
    program: { run, ...pickRunAs(options), ...getTimeLimits(options), environment, keepsOutput: true },
  }));
}

function getTimeLimits({ timeout, timeoutMs }: NotifyOptions): Pick<Program, 'timeoutMs' | 'waitMs'> {
  if (timeout === 'none') return { timeoutMs: MAX_TIMER_MS, waitMs: DEFAULT_NOTIFY_TIMEOUT_MS };
  return { timeoutMs: timeoutMs ?? DEFAULT_NOTIFY_TIMEOUT_MS };
}

export function isServiceSubject(subject: VrrpSubject | ServiceSubject): subject is ServiceSubject {
  return 'service' in subject;
}

interface NamedCommand {
  readonly name: CommandName;
  readonly run: Argv;
}

function getVrrpCommands(
  { type, name: subject, notify }: VrrpSubject,
  { to, priority }: AnyStateChange,
): NamedCommand[] {
  if (to === 'UP' || to === 'DOWN') return [];
  const name = COMMAND_BY_STATE[to];
  const stateCommand = notify[name];
  const any =
    notify.any === null ? null : appendArguments(notify.any, [type, notify.name ?? subject, to, String(priority)]);
  return [
    ...(stateCommand === null ? [] : [{ name, run: stateCommand }]),
    ...(any === null ? [] : [{ name: 'any' as const, run: any }]),
  ];
}

/**
 * Returns the commands to run when a quorum or a realserver changes state. DOWN and STOP use the same command, so a
 * change between those two states runs nothing.
 */
function getServiceCommands(
  { commands }: ServiceSubject,
  to: NotifiedState,
  from: NotifiedState | null,
): NamedCommand[] {
  const isDownAlready = (from === 'DOWN' && to === 'STOP') || (from === 'STOP' && to === 'DOWN');
  const name = to === 'UP' ? 'up' : to === 'DOWN' ? 'down' : 'stop';
  const run = commands[name];
  return run === null || isDownAlready ? [] : [{ name, run }];
}

function buildEnvironment(
  { subject, to, cause, priority, at }: AnyStateChange,
  from: NotifiedState | null,
  origin: NotificationOrigin,
) {
  return {
    LVS_CLUSTER: origin.cluster,
    LVS_DIRECTOR: origin.director,
    LVS_TYPE: subject.type,
    LVS_NAME: subject.name,
    LVS_STATE: to,
    LVS_FROM: from ?? '',
    LVS_PRIORITY: String(priority),
    // Convert the cause to one line of plain text, because execve(2) does not allow NUL bytes and scripts expect a
    // single line.
    LVS_CAUSE: toSingleLine(cause),
    LVS_TIME: new Date(at).toISOString(),
    LVS_VIPS: subject.vips.join(' '),
    ...(isServiceSubject(subject) ? { LVS_SERVICE: subject.service, LVS_REALSERVER: subject.realserver ?? '' } : {}),
  };
}
