/** Logs how a notify command has ended. */

import type { Journal } from '../../runtime/journal.ts';
import type { ProgramResult } from '../../runtime/script-runner.ts';
import type { AnyStateChange } from './state-change-queue.ts';

/** The maximum number of lines and characters of a command's output that are logged. */
const [MAX_LOGGED_LINES, MAX_LOGGED_CHARS] = [5, 400];

/** @param result - null if the agent has terminated the command */
export function logResult(
  journal: Journal,
  { subject, to }: AnyStateChange,
  command: string,
  result: ProgramResult | null,
  milliseconds: number,
): void {
  const fields = { subject: subject.name, type: subject.type, state: to, command, milliseconds };
  const [level, code, outcome] = describeResult(result);
  journal.log(level, code, `notify command "${command}" for ${subject.name} (${to}) ${outcome}`, fields);
}

function describeResult(result: ProgramResult | null) {
  if (result === null)
    return ['warning', 'notify.command_aborted', 'was terminated because the agent is stopping'] as const;
  const { ending, problem, hint, output } = result;
  if (ending)
    return ['notice', 'notify.command_still_running', 'is still running; the next command can start'] as const;
  if (problem !== undefined) return ['warning', 'notify.command_failed', `failed: ${problem}`] as const;
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  const shown = lines.length === 0 ? '' : `: ${lines.slice(-MAX_LOGGED_LINES).join(' | ').slice(-MAX_LOGGED_CHARS)}`;
  return [
    hint ? 'warning' : 'info',
    'notify.command_succeeded',
    `succeeded${shown}${hint ? ` (${hint})` : ''}`,
  ] as const;
}
