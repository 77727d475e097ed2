/** Describes the state of notify commands for the status, the alarms and the alerts. Does no I/O. */
import type { AgentState } from './agent-state.ts';
import { formatAge } from './format-age.ts';
import type { NotifyState } from './notify-state.ts';

export function listCommandsOf({ commands = [] }: AgentState, instances: readonly string[]): NotifyState[] {
  return commands.filter((own) => own.instances.some((name) => instances.includes(name)));
}

/** Whether a result is about to come. */
export function isInProgress({ progress }: NotifyState): boolean {
  return progress !== 'finished' && progress !== 'detached';
}

export function listMasterFailures({ name, role, failures }: NotifyState): string[] {
  if (role !== 'MASTER') return [];
  return failures.map(({ command, problem }) => `the notify command "${command}" of ${name} failed: ${problem}`);
}

export function describeDenial({ name, confirmation }: NotifyState): string | undefined {
  return confirmation?.answer === 'no'
    ? `the notify command "confirm" of ${name} answers no: ${confirmation.problem}`
    : undefined;
}

export function describeUnknownAnswer({ name, confirmation }: NotifyState): string | undefined {
  return confirmation?.answer === 'unknown'
    ? `the notify command "confirm" of ${name} gives no answer: ${confirmation.problem}`
    : undefined;
}

export function describeLateEnd({ name, role, endedLate }: NotifyState): string | undefined {
  return endedLate === null
    ? undefined
    : `the notify command "${endedLate}" of ${name} ended after the commands for ${role} had started, and may have undone their work`;
}

/** @returns undefined if the commands have finished */
export function describeProgress(own: NotifyState, nowMs: number): string | undefined {
  const { role, progress, running } = own;
  const command = running === null ? 'a command' : `the command "${running.command}"`;
  const age = running === null ? '' : ` for ${formatAge(Math.max(0, nowMs - running.since))}`;
  const texts: Readonly<Record<string, string>> = {
    waiting: `the commands for ${role} wait for ${command}, which has been running${age}`,
    running: `${command} has been running${age}`,
    detached: `${command} has been running${age}`,
    retrying: `a command for ${role} has failed and will run again`,
    confirming: 'the command "confirm" has not answered yet',
  };
  return texts[progress];
}

export function formatCommandAlarms(own: NotifyState): string[] {
  const others = [describeDenial(own), describeUnknownAnswer(own), describeLateEnd(own)];
  return [...listMasterFailures(own), ...others.filter((alarm) => alarm !== undefined)];
}
