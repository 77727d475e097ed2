/**
 * Runs a program from the topology as its configured user. A user other than root does not get the agent's Linux
 * capabilities (see lvs-run.c). The program gets its own process group, which is killed on timeout.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import type { RunScript } from '../failover/tracked-scripts.ts';
import { findRootScriptProblem } from './root-script-check.ts';

export interface Program {
  /** The absolute path of a program, and its arguments. */
  readonly run: readonly string[];
  readonly user: string;
  readonly timeoutMs: number;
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
}

/** Runs a program and returns its result. The promise never rejects. Aborting the signal terminates the program. */
export type RunProgram = (program: Program, signal: AbortSignal) => Promise<ProgramResult>;

/** Delay between SIGTERM and SIGKILL. */
const KILL_GRACE_MS = 1_000;
/** How long to wait for output that is still in the pipes after the program has exited. */
const OUTPUT_TIMEOUT_MS = 250;
const MAX_OUTPUT_CHARS = 4_000;
/** The maximum number of characters of a program's output that are logged. */
const MAX_LOGGED_CHARS = 400;

const ENVIRONMENT = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', LANG: 'C.UTF-8' };

/**
 * Returns a function that runs a program as its configured user.
 * @param helper - the path of the lvs-run program
 */
export function createProgramRunner(helper: string): RunProgram {
  return (program, signal) => {
    const unsafe = program.user === 'root' ? findRootScriptProblem(program.run) : undefined;
    if (unsafe !== undefined) return Promise.resolve({ problem: unsafe, exitCode: null, output: '' });
    return execute(helper, program, signal);
  };
}

/**
 * Returns a function that runs a script and reports only why it failed, or undefined on success.
 * @param helper - the path of the lvs-run program
 */
export function createScriptRunner(helper: string): RunScript {
  const runProgram = createProgramRunner(helper);
  return async (script, signal) => (await runProgram(script, signal)).problem;
}

function execute(helper: string, program: Program, signal: AbortSignal): Promise<ProgramResult> {
  const { promise, resolve } = Promise.withResolvers<ProgramResult>();
  const path = program.run[0] ?? '';
  if (signal.aborted) return Promise.resolve({ problem: `${path} was not started`, exitCode: null, output: '' });
  let child: ChildProcess;
  try {
    child = spawnProgram(helper, program);
  } catch (error) {
    // spawn throws some errors instead of emitting them: ETXTBSY (the program is being written), out of memory, a NUL
    // in an argument.
    const problem = `${path} could not be started: ${(error as Error).message}`;
    return Promise.resolve({ problem, exitCode: null, output: '' });
  }
  let output = '';
  let killReason: string | undefined;
  let hasEnded = false;
  const signalGroup = (name: NodeJS.Signals): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, name);
    } catch {
      // The process group has already exited.
    }
  };
  let killTimer: NodeJS.Timeout | undefined;
  const terminate = (reason: string): void => {
    killReason ??= reason;
    signalGroup('SIGTERM');
    killTimer ??= setTimeout(() => signalGroup('SIGKILL'), KILL_GRACE_MS);
  };
  const expire = (): void => {
    if (!hasEnded) terminate(`${path} timed out after ${program.timeoutMs} ms`);
  };
  // If the event loop stalled, timers run before a pending exit event. setImmediate lets that event be handled first.
  const timer = setTimeout(() => setImmediate(expire), program.timeoutMs);
  const abort = (): void => terminate(`${path} was stopped`);
  signal.addEventListener('abort', abort, { once: true });
  const finish = (code: number | null, getProblem: () => string | undefined): void => {
    hasEnded = true;
    clearTimeout(timer);
    clearTimeout(killTimer);
    signal.removeEventListener('abort', abort);
    // Kill any children that outlive the program.
    signalGroup('SIGKILL');
    void waitForOutput(child).then(() => {
      const exitCode = killReason === undefined && !isHelperFailure(code, output) ? code : null;
      resolve({ problem: killReason ?? getProblem(), exitCode, output });
    });
  };
  for (const stream of [child.stdout, child.stderr])
    stream?.setEncoding('utf8').on('data', (text: string) => {
      output = `${output}${text}`.slice(-MAX_OUTPUT_CHARS);
    });
  child.once('error', (error) => finish(null, () => `${path} could not be started: ${error.message}`));
  child.once('exit', (code, exitSignal) => finish(code, () => describeExit(path, code, exitSignal, output)));
  return promise;
}

function spawnProgram(helper: string, { run: argv, user, environment, keepsOutput }: Program): ChildProcess {
  // A script that runs as root inherits the agent's Linux capabilities. For other users, the helper lvs-run switches
  // user and drops the capabilities.
  const [file = '', ...args] = user === 'root' ? argv : [helper, user, '--', ...argv];
  return spawn(file, args, {
    cwd: '/',
    env: { ...ENVIRONMENT, ...environment },
    stdio: ['ignore', keepsOutput ? 'pipe' : 'ignore', 'pipe'],
    detached: true,
  });
}

/** True if lvs-run itself failed to switch user or to start the program. */
function isHelperFailure(code: number | null, output: string): boolean {
  return code !== null && code >= 125 && code <= 127 && output.startsWith('lvs-run: ');
}

/** Waits until both pipes are closed, with a timeout in case a child process keeps one open. */
function waitForOutput(child: ChildProcess): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, OUTPUT_TIMEOUT_MS);
  child.once('close', () => resolve());
  return promise.finally(() => {
    clearTimeout(timer);
    child.stdout?.destroy();
    child.stderr?.destroy();
  });
}

function describeExit(
  program: string,
  code: number | null,
  exitSignal: string | null,
  output: string,
): string | undefined {
  if (code === 0) return undefined;
  const outputSuffix = output.trim() === '' ? '' : `: ${output.trim().slice(-MAX_LOGGED_CHARS)}`;
  return code === null
    ? `${program} was killed by ${exitSignal}${outputSuffix}`
    : `${program} exited with code ${code}${outputSuffix}`;
}
