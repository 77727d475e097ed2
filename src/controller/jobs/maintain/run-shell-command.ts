/** Runs a shell command on a drained host as the maintenance work. The command may reboot the host. */

import { createHostFailure, HostError, toHostFailure } from '../../reach/host-failure.ts';
import { pollUntil } from '../../reach/poll-clock.ts';
import {
  CLEAN_UP_SCRIPT,
  type CommandState,
  type CommandStatus,
  classifyCommandStatus,
  KEEP_OUTPUT_SCRIPT,
  POLL_SCRIPT,
  parseCommandStatus,
  START_SCRIPT,
} from './detached-command.ts';
import { createCompletionRecords, getEpochSeconds, type HostSession, type HostSessions } from './host-sessions.ts';
import { LineBuffer } from './line-buffer.ts';
import type { MaintenanceWork, Perform, WorkContext, WorkResult } from './maintenance-task.ts';

const POLL_MS = 1_000;

export function createCommandWork(command: string, sessions: HostSessions): MaintenanceWork {
  return {
    what: command,
    perform: (names, context) =>
      sessions.each(names, (session) => runOnHost(session, command, context), { signal: context.signal }),
    ...createCompletionRecords(command, sessions),
  };
}

/** Like {@link createCommandWork}, but keeps the output of the command that it replaces. */
export function createCommandUndo(command: string, sessions: HostSessions): MaintenanceWork {
  const work = createCommandWork(command, sessions);
  return {
    ...work,
    async perform(names, context) {
      // If the host does not answer, the command reports that.
      const keep = (session: HostSession) => session.run(KEEP_OUTPUT_SCRIPT, command).catch(() => '');
      await sessions.each(names, keep, { signal: context.signal });
      return work.perform(names, context);
    },
  };
}

/** Runs a command whose result is never reused. Its sessions need another folder than those of the work. */
export function createCommandQuestion(command: string, sessions: HostSessions): Perform {
  const ask = async (session: HostSession, context: WorkContext): Promise<WorkResult> => {
    await session.run(CLEAN_UP_SCRIPT);
    return runOnHost(session, command, context);
  };
  return (names, context) =>
    sessions.each(
      names,
      (session) =>
        ask(session, context).catch(
          (error: unknown): WorkResult => ({ outcome: 'failed', failure: toHostFailure(session.host, error) }),
        ),
      { signal: context.signal },
    );
}

async function runOnHost(session: HostSession, command: string, context: WorkContext): Promise<WorkResult> {
  const { time, timeoutMs, doing } = context;
  const deadline = time.now() + timeoutMs;
  try {
    const [status, ...other] = await pollUntil({
      time,
      signal: context.signal,
      intervalMs: POLL_MS,
      timeoutMs,
      read: async () => (await session.run(START_SCRIPT, command, getEpochSeconds())).trimEnd().split('\n'),
      isDone: ([word]) => word !== 'busy',
      onWait: ([, ...earlier]) => doing(session.host, `waiting for an earlier command to finish: ${earlier.join(' ')}`),
    });
    if (status === 'done') return { outcome: 'done', note: 'the command already succeeded in an earlier run' };
    if (status === 'busy')
      throw new HostError(session.host, `an earlier maintenance command is still running: ${other.join(' ')}`);
    return await waitForCommand(session, context, deadline);
  } catch (error) {
    return { outcome: 'failed', failure: toHostFailure(session.host, error) };
  }
}

const ABANDONED: WorkResult = {
  outcome: 'left',
  note: 'stopped waiting for the command, which may still be running',
};

/** Waits until the command has exited and the host is up, across any number of reboots. */
async function waitForCommand(
  session: HostSession,
  { time, doing, onOutput, signal, timeoutMs }: WorkContext,
  deadline: number,
): Promise<WorkResult> {
  const { host } = session;
  const lineBuffer = new LineBuffer((text) => onOutput(host, text));
  let position = 0;
  let bootId: string | undefined;
  const read = async () => {
    const status = await pollCommand(session, position);
    if (status === null) return { status, end: null, activity: 'not responding: the host is rebooting or unreachable' };
    bootId ??= status.bootId;
    position = status.position;
    lineBuffer.append(status.output);
    const state = classifyCommandStatus(status, bootId);
    const activity = state.kind === 'rebooting' ? 'shutting down' : 'running the command';
    return { status, end: toWorkResult(session, state, lineBuffer.last), activity };
  };
  const last = await pollUntil({
    time,
    signal,
    intervalMs: POLL_MS,
    timeoutMs: deadline - time.now(),
    read,
    isDone: ({ end }) => end !== null,
    onWait: ({ activity }) => doing(host, activity),
  });
  if (last.end === null && !signal.aborted) throw createTimeoutError(session, last.status, timeoutMs);
  return last.end ?? ABANDONED;
}

function createTimeoutError(session: HostSession, status: CommandStatus | null, timeoutMs: number): HostError {
  const why = status === null ? 'the host did not come back' : 'the command did not finish';
  return new HostError(session.host, `${why} within ${Math.round(timeoutMs / 1000)} s`, [formatOutputHint(session)]);
}

function formatOutputHint({ folder }: HostSession): string {
  return `the command's output is in ${folder}/output on the host`;
}

/** null if the host gives no valid answer. An authentication or host key error is thrown, as no retry helps. */
async function pollCommand(session: HostSession, position: number): Promise<CommandStatus | null> {
  try {
    return parseCommandStatus(await session.run(POLL_SCRIPT, String(position)));
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 7) throw error;
    return null;
  }
}

function toWorkResult(session: HostSession, state: CommandState, last: string | null): WorkResult | null {
  if (state.kind === 'running' || state.kind === 'rebooting') return null;
  const { hasRebooted } = state;
  if (state.kind === 'ended' && state.status === 0) return { outcome: 'done', note: hasRebooted ? 'rebooted' : null };
  const why =
    state.kind === 'ended'
      ? `the command exited with code ${state.status}`
      : hasRebooted
        ? 'the host went down before the command finished'
        : 'the command was killed';
  const failure = createHostFailure(session.host, last === null ? why : `${why}: ${last}`, [formatOutputHint(session)]);
  return { outcome: 'failed', failure, ...(state.kind === 'ended' && { status: state.status }) };
}
