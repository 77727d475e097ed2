/**
 * Runs a command from the topology through lvs-run, which sets its user and privileges and supervises it. For a
 * sandboxed command, lvs-run is a child of the agent. For an unconfined command, the service lvs-unconfined starts it.
 * lvs-run.c describes the request and the report that both cases use.
 */

import { spawn } from 'node:child_process';
import { connect } from 'node:net';
import { constants } from 'node:os';
import type { Readable, Writable } from 'node:stream';
import { COMMAND_ENVIRONMENT } from '../../model/command-environment.ts';
import { findSandboxHint } from '../../model/config/sandbox-hint.ts';
import { type RunAs, UNCONFINED_SOCKET } from '../../model/config/schema/run-as.ts';
import { listSecretValues, revealValues } from '../../model/config/secret-source.ts';
import { findShellText } from '../../model/config/shell-command.ts';
import type { TrackScriptConfig } from '../../model/config/vrrp-instance.ts';
import { createSecretRedactor } from '../../model/redact-secrets.ts';
import { findRootScriptProblem } from './root-script-check.ts';

export interface Program extends RunAs {
  /** A program and its arguments. */
  readonly run: readonly string[];
  readonly timeoutMs: number;
  /** If set, the caller waits only this long for the result. The program keeps running until `timeoutMs`. */
  readonly waitMs?: number;
  /** Environment variables for the program, in addition to the default PATH and LANG. */
  readonly environment?: Readonly<Record<string, string>>;
  /** If true, stdout is captured as well as stderr. */
  readonly keepsOutput?: boolean;
}

export interface ProgramResult {
  /** Why the program failed, or undefined if it succeeded. */
  readonly problem: string | undefined;
  /** The program's exit code, or null if the program did not start, was killed or timed out. */
  readonly exitCode: number | null;
  /** The last part of the program's output. */
  readonly output: string;
  /** Set if the sandbox probably prevented a part of the program's work. `problem` already contains this text. */
  readonly hint?: string;
  /** Set if the program had not ended after `waitMs`. It gives the final result. */
  readonly ending?: Promise<ProgramResult>;
}

/** Runs a program and returns its result. The promise never rejects. Aborting the signal terminates the program. */
export type RunProgram = (program: Program, signal: AbortSignal) => Promise<ProgramResult>;

/** How long to wait for the report of a terminated program. lvs-run sends SIGKILL one second after SIGTERM. */
const REPORT_TIMEOUT_MS = 3_000;
/** The interval between attempts to reach lvs-unconfined, which may be starting or restarting. */
const RECONNECT_MS = 100;
/** The maximum number of characters of a program's output that are logged. */
const MAX_LOGGED_CHARS = 400;

/**
 * Returns a function that runs a program as its configured user.
 * @param helper - the path of the lvs-run program
 */
export function createProgramRunner(helper: string, unconfinedSocket = UNCONFINED_SOCKET): RunProgram {
  const runToEnd: RunProgram = async (program, signal) => {
    const name = describeProgram(program.run);
    if (signal.aborted) return toFailure(`${name} was not started`);
    const unsafe = program.user === 'root' ? findRootScriptProblem(program.run) : undefined;
    if (unsafe !== undefined) return toFailure(unsafe);
    const deadline = performance.now() + program.timeoutMs;
    try {
      const request = encodeRequest(program);
      const channel = program.unconfined ? await connectUntil(unconfinedSocket, deadline, signal) : spawnHelper(helper);
      const { report, killReason } = await exchange(channel, request, deadline - performance.now(), signal);
      const reasons = { timeout: `${name} timed out after ${program.timeoutMs} ms`, abort: `${name} was stopped` };
      const result = toResult(program, report);
      return killReason === undefined ? result : { ...toFailure(reasons[killReason]), output: result.output };
    } catch (error) {
      return toFailure(`${name} could not be started: ${(error as Error).message}`);
    }
  };
  return (program, signal) => limitWait(runToEnd(program, signal), program.waitMs);
}

function limitWait(result: Promise<ProgramResult>, waitMs: number | undefined): Promise<ProgramResult> {
  if (waitMs === undefined) return result;
  const { promise, resolve } = Promise.withResolvers<ProgramResult>();
  const timer = setTimeout(resolve, waitMs, { problem: undefined, exitCode: null, output: '', ending: result });
  return Promise.race([result, promise]).finally(() => clearTimeout(timer));
}

/**
 * Returns a function that runs a script and reports only why it failed, or undefined on success.
 * @param helper - the path of the lvs-run program
 */
export function createScriptRunner(helper: string): RunScript {
  const runProgram = createProgramRunner(helper);
  return async (script, signal, onHint) => {
    const { problem, hint } = await runProgram(script, signal);
    if (problem === undefined && hint !== undefined) onHint?.(hint);
    return problem;
  };
}

function describeProgram(run: readonly string[]): string {
  return findShellText(run.slice(0, 4)) === undefined ? (run[0] ?? '') : 'the shell command';
}

function toFailure(problem: string): ProgramResult {
  return { problem, exitCode: null, output: '' };
}

function encodeRequest({ run, user, group = '', env, environment, keepsOutput }: Program): Buffer {
  const variables = Object.entries({ ...COMMAND_ENVIRONMENT, ...revealValues(env), ...environment }).map((pair) =>
    pair.join('='),
  );
  const words = [user, group, keepsOutput ? 'stdout' : '', ...variables, '', ...run];
  if (words.some((word) => word.includes('\0')))
    throw new Error('its arguments and variables must not contain null bytes');
  const body = Buffer.from(`${words.join('\0')}\0`);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length);
  return Buffer.concat([length, body]);
}

/** A connection to the lvs-run process that supervises one program. */
interface Channel {
  readonly requests: Writable;
  readonly reports: Readable;
}

function spawnHelper(helper: string): Channel {
  const child = spawn(helper, ['--sandboxed'], { env: {}, stdio: ['pipe', 'pipe', 'ignore'], detached: true });
  child.once('error', (error) => child.stdout?.destroy(error));
  if (!child.stdin || !child.stdout) throw new Error('the agent has too many open files');
  return { requests: child.stdin, reports: child.stdout };
}

/** @param deadline - the time of the last attempt, on the clock of `performance.now()` */
async function connectUntil(path: string, deadline: number, signal: AbortSignal): Promise<Channel> {
  for (;;) {
    const socket = connect(path);
    const error = await new Promise<Error | undefined>((resolve) => {
      socket.once('connect', () => resolve(undefined)).once('error', resolve);
    });
    if (error === undefined) return { requests: socket, reports: socket };
    if (signal.aborted || performance.now() + RECONNECT_MS >= deadline)
      throw new Error(`lvs-unconfined.service does not answer (${error.message}); run lvsctl apply to start it`);
    await new Promise((resolve) => setTimeout(resolve, RECONNECT_MS));
  }
}

interface Exchange {
  readonly report: string;
  /** Set if the agent terminated the program. */
  readonly killReason: 'timeout' | 'abort' | undefined;
}

/** Sends the request and waits for the report. Closing the request stream tells lvs-run to terminate the program. */
function exchange({ requests, reports }: Channel, request: Buffer, timeoutMs: number, signal: AbortSignal) {
  const { promise, resolve, reject } = Promise.withResolvers<Exchange>();
  let report = '';
  let killReason: Exchange['killReason'];
  let reportTimer: NodeJS.Timeout | undefined;
  const finish = (): void => resolve({ report, killReason });
  const terminate = (reason: Exchange['killReason']): void => {
    if (report !== '' || requests.destroyed) return;
    killReason ??= reason;
    requests.end();
    reportTimer ??= setTimeout(finish, REPORT_TIMEOUT_MS);
  };
  // If the event loop stalled, timers run before a pending report is read. setImmediate lets the report be read first.
  const timer = setTimeout(() => setImmediate(terminate, 'timeout'), timeoutMs);
  const abort = (): void => terminate('abort');
  signal.addEventListener('abort', abort, { once: true });
  // A failed write needs no handling of its own, because the report is then missing.
  requests.on('error', () => {});
  reports.on('error', (error) => (report === '' ? reject(error) : finish()));
  reports.setEncoding('utf8').on('data', (text: string) => {
    report += text;
  });
  reports.once('end', finish);
  requests.write(request);
  if (signal.aborted) abort();
  return promise.finally(() => {
    clearTimeout(timer);
    clearTimeout(reportTimer);
    signal.removeEventListener('abort', abort);
    requests.destroy();
    reports.destroy();
  });
}

function toResult(program: Program, report: string): ProgramResult {
  const name = describeProgram(program.run);
  const [, ending, number, background, printed = ''] = /^(exit|signal) (\d+) ([01])\n(.*)$/s.exec(report) ?? [];
  const output = createSecretRedactor(listSecretValues(program.env))(printed);
  if (ending === undefined) return toFailure(`the result of ${name} is unknown, because lvs-run ended unexpectedly`);
  const code = ending === 'exit' ? Number(number) : null;
  const exitCode = isHelperFailure(code, output) ? null : code;
  const hint = exitCode === code ? findSandboxHint(program, output, background === '1') : undefined;
  const result = { exitCode, output, ...(hint !== undefined && { hint }) };
  if (code === 0) return { ...result, problem: undefined };
  const how = code === null ? `was killed by ${getSignalName(Number(number))}` : `exited with code ${code}`;
  const outputSuffix = output.trim() === '' ? '' : `: ${output.trim().slice(-MAX_LOGGED_CHARS)}`;
  return { ...result, problem: `${name} ${how}${outputSuffix}${hint === undefined ? '' : ` (${hint})`}` };
}

/** True if lvs-run itself failed to switch user or to start the program. */
function isHelperFailure(code: number | null, output: string): boolean {
  return code !== null && code >= 125 && code <= 127 && output.startsWith('lvs-run: ');
}

function getSignalName(number: number): string {
  return Object.entries(constants.signals).find(([, value]) => value === number)?.[0] ?? `signal ${number}`;
}

/**
 * Runs a tracked script once. Aborting the signal terminates the script. The promise never rejects.
 * @param onHint - called if the script succeeded, but the sandbox probably prevented a part of its work
 * @returns why the script failed, or undefined if it succeeded
 */
export type RunScript = (
  script: Pick<TrackScriptConfig, 'run' | keyof RunAs | 'timeoutMs'>,
  signal: AbortSignal,
  onHint?: (hint: string) => void,
) => Promise<string | undefined>;
